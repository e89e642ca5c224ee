import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { PROJECT_MARK } from '../../../src/files/hook/folder.ts';
import { writeFiles } from '../../integrations/coding-judge/project.ts';
import { createCallsOn } from '../../support/call-world.ts';
import { HookWorld } from '../../support/hook-world.ts';
import { withVersion } from '../../support/with-version.ts';

let world: HookWorld;
beforeAll(async () => {
  world = await HookWorld.start();
  world.writeRules('wait: 5m\nallow: [make]');
});
afterAll(() => world.stop());

/** Writes the rules of a project below that of the session, and returns their version. */
function writeRules(project: string, rules: string): string {
  const text = withVersion(rules);
  writeFiles(world.project, { [`${project}/mandate.rules.yaml`]: text });
  return createHash('sha256').update(text).digest('hex');
}

async function listApprovers(command: string): Promise<unknown> {
  const { requestId } = await world.requestAbout(command);
  return (await world.mandate.store.requests.get(requestId))?.state.draft?.call?.question.approvers;
}

it('records the project, the line and the version that have denied a call', async () => {
  const rulesVersion = writeRules('shop', 'version: 2\ndeny:\n  - make release');

  expect(await world.call('cd shop && make release')).toContain('Denied by rule make release: in the project');
  const entries = await world.mandate.store.ledger.listEntries({ run: 'session/claude/s1' });
  expect(entries.at(-1)?.body).toMatchObject({ folder: join(world.project, 'shop'), line: 3, rulesVersion });
});

it('counts calls from outside in the budget of the project', async () => {
  writeRules('mail', 'wait: 1s\nallow: [{ run: make mail, budget: { max: 2, per: 1h } }]');
  const inside = { session_id: 's2', cwd: join(world.project, 'mail'), tool_name: 'Bash' };

  expect(await world.send(JSON.stringify({ ...inside, tool_input: { command: 'make mail' } }))).toBe('mandate ');
  expect(await world.call('make -C mail mail')).toBe('mandate ');
  expect(await world.call('cd mail && make mail')).toContain('Waiting for approval');
});

it('judges a waiting call again when the rules of its project change', async () => {
  writeRules('blog', 'ask: [make post]');
  const answer = world.call('cd blog && make post');
  await world.requestAbout('cd blog && make post');

  writeRules('blog', 'deny: [make post]');
  expect(await answer).toMatch(/"deny".*make post.*in the project/);
});

it('judges a visitor without rules of its own, also after an edit', async () => {
  const command = 'make pack; cd /; make wipe';
  const message = { session_id: 's3', cwd: join(world.project, 'app'), tool_name: 'Bash', tool_input: { command } };
  writeFiles(world.project, { [`app/${PROJECT_MARK}`]: '*' });
  writeRules('app', 'wait: 1s\nask: [make pack]\ndeny: [make wipe]');
  expect(await world.send(JSON.stringify(message), { isVisitor: true })).toContain('Waiting for approval');

  writeRules('app', 'approvers: [ben]\nask: [make pack]\ndeny: [make wipe]');
  await createCallsOn(world.mandate).recheck();
  expect(await listApprovers(command)).toContainEqual({ id: 'ben' });
});

it('lets the request of an absent agent follow the rules of all its projects', async () => {
  const { recheck } = createCallsOn(world.mandate);
  const command = 'make -C docs post; make -C site build';
  const rulesVersion = writeRules('docs', 'wait: 1s\napprovers: [ben]\nask: [make post]');
  writeRules('site', 'ask: []');
  await world.call(command);
  const { requestId } = await world.requestAbout(command);
  const { subject } = (await world.mandate.store.requests.get(requestId))?.state.question ?? {};
  expect(subject?.context).toMatchObject({ repository: 'docs', line: 3, rulesVersion });
  await recheck();
  expect(await listApprovers(command)).toEqual([{ id: 'ben' }]);

  writeRules('docs', 'wait: 1s\napprovers: [ben, cem]\nask: [make post]');
  await recheck();
  expect(await listApprovers(command)).toEqual([{ id: 'ben' }, { id: 'cem' }]);

  writeRules('site', 'deny: [make build]');
  await recheck();
  expect((await world.client.inbox()).map(({ title }) => title)).not.toContain(command);
});
