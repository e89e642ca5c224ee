import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { viewRequest } from '../../../src/cli/approval/request-view.ts';
import { promptText } from '../../../src/cli/run/prompt.ts';
import { runText } from '../../../src/cli/run/run-text.ts';
import { createMandate, type InboxItem, type Mandate as Client } from '../../../src/client.ts';
import { castVote } from '../../support/cast-vote.ts';
import { writeFiles } from '../../support/git-world.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { reset } from '../../support/resets.ts';
import { startScriptedTask, TASK, type ScriptedTask } from '../../support/scripted-task.ts';
import { gitIn } from '../../support/shop.ts';
import { until } from '../../support/until.ts';

const write = (total: number): string => `echo ${total} > cart.js; say Round`;

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate({ env: { MANDATE_MAX_AGENTS: '2' } });
  client = createMandate(mandate.client);
});
afterAll(() => mandate.stop());

const approve = ({ requestId }: InboxItem) => castVote(client, requestId, { by: 'ana', verdict: 'approve' });
const promptOf = async (item: InboxItem, isBrief = true): Promise<string> =>
  promptText(await viewRequest(item, mandate.config), { isBrief, link: undefined, place: {} });

/** Runs the command of a request in the user's checkout, and returns the file that it has checked out. */
function tryLocally({ folder }: ScriptedTask, { review }: InboxItem): string {
  const artifact = `mandate() { cat "$(find "$DATA/artifacts" -type f -path "*\${2#sha256:??}")"; }`;
  const env = { PATH: process.env['PATH'], DATA: mandate.folder };
  execFileSync('sh', ['-c', `${artifact}; ${review?.command}`], { cwd: folder, env, stdio: 'pipe' });
  return readFileSync(path.join(folder, 'cart.js'), 'utf8');
}

describe('a review', () => {
  it('holds no slot, so that more reviews than slots wait while another agent works', async () => {
    const tasks = await Promise.all([2, 3, 4].map((total) => startScriptedTask(mandate, [write(total)])));
    const reviews = await Promise.all(tasks.map((task) => task.nextRequest()));
    const other = await startScriptedTask(mandate, [write(5)]);
    await other.decideNext();

    expect((await other.result()).status).toBe('completed');
    await mandate.rest();
    await mandate.work();
    await Promise.all(reviews.map(approve));
    await Promise.all(tasks.map((task) => task.result()));
    expect(tasks.map((task) => task.pushed('cart.js'))).toEqual(['2', '3', '4']);
  });

  it('has the task as its title, a command that checks out the commit, and counts as waiting', async () => {
    const task = await startScriptedTask(mandate, [write(2), write(3)], { checks: ['test "$(cat cart.js)" != "a b"'] });
    const { requestId } = await task.nextRequest();
    gitIn(task.folder, 'commit', '--allow-empty', '--message', 'Move the base');
    gitIn(task.folder, 'push', 'origin', 'main');
    await castVote(client, requestId, { by: 'ana', verdict: 'reject', reason: 'Request changes: use 3' });
    const item = await task.nextRequest();

    expect(item).toMatchObject({ title: 'Round the total', review: { task: TASK }, context: { project: 'shop' } });
    expect(item.context['titledBy']).toBeUndefined();
    expect(tryLocally(task, item)).toBe('3\n');
    expect(await promptOf(item)).toMatch(/Commit message:\n\| Round\n.*To try it.*mandate inbox.*has moved/s);
    expect(await promptOf(item)).not.toContain('git bundle');
    expect(await promptOf(item, false)).toContain(item.review?.command);
    expect(task.turn(1)).toContain('- check-1: test "$(cat cart.js)" != "a b"\n');
    expect((await client.runs()).find(({ runId }) => runId === task.runId)?.isWaiting).toBe(true);
    expect(runText(await client.show(task.runId))).not.toMatch(/running|VERIFY/);
    await approve(item);
    await task.result();
    expect(task.pushed('cart.js')).toBe('3');
    expect((await client.show(task.runId)).isWaiting).toBeUndefined();
  });

  it('is asked again, with the same message, if the agent only answers the reviewer', async () => {
    const marked = "echo 2 > cart.js; say '<commit-message>fix: round</commit-message>'";
    const task = await startScriptedTask(mandate, [marked, 'say "Because banks do."']);
    await task.decideNext('Request changes: why up?');
    const item = await task.nextRequest();

    expect(await promptOf(item)).toContain('Because banks do.');
    await approve(item);
    await task.result();
    expect(gitIn(`${task.folder}.git`, 'log', '--format=%B', 'main..mandate/round')).toBe('fix: round');
  });

  it('is withdrawn when its run is cancelled', async () => {
    const task = await startScriptedTask(mandate, [write(2)]);
    const { requestId } = await task.nextRequest();
    await client.operate(task.runId, { order: 'cancel', by: 'gus', reason: 'not needed' });

    expect((await task.result()).status).toBe('cancelled');
    expect((await client.request(requestId)).status).toBe('cancelled');
    expect(task.pushed('cart.js')).toBeUndefined();
  });

  it('is asked and pushed once after a reset of the agent', async () => {
    const task = await startScriptedTask(mandate, [write(2)]);
    const item = await task.nextRequest();
    const handle = mandate.client.workflow.getHandle(task.workflowId);
    const { events } = await handle.fetchHistory();
    const started = events?.find((event) => event.startChildWorkflowExecutionInitiatedEventAttributes);
    const before = started?.startChildWorkflowExecutionInitiatedEventAttributes?.workflowTaskCompletedEventId;
    const again = await reset(mandate, handle, (await handle.describe()).runId, Number(before));
    await approve(item);

    expect(await again.result()).toMatchObject({ status: 'COMPLETED', effects: [{ draftId: item.requestId }] });
    expect(task.pushed('cart.js')).toBe('2');
  });

  it('ends with the whole command that rescues the commit if the push is refused', async () => {
    const task = await startScriptedTask(mandate, [write(2)]);
    const item = await task.nextRequest();
    writeFiles(`${task.folder}.git`, { 'hooks/pre-receive': `#!/bin/sh\necho ${'no '.repeat(300)}\nexit 1\n` }, 0o755);
    await approve(item);

    expect((await task.result()).stages[0]?.error).toMatch(/mandate artifact sha256:\w{64}.*git switch --detach \w+/s);
  });
});

describe('a turn without a change', () => {
  it('asks with the whole message, and completes the run when it is accepted', async () => {
    const answer = 'It sleeps. '.repeat(2_000).trim();
    const task = await startScriptedTask(mandate, [`say '${answer}'`], { checks: ['false'] });
    const item = await task.decideNext();

    expect(item).toMatchObject({
      kind: 'answer',
      title: 'Answer to: Round the total',
      action: { payload: { answer } },
    });
    expect(await promptOf(item)).toMatch(/It sleeps\.\n.*\[approve, changes, reject\]$/);
    expect((await task.result()).status).toBe('completed');
    expect(task.pushed('cart.js')).toBeUndefined();
  });

  it('continues the session with each reply', async () => {
    const task = await startScriptedTask(mandate, ['say "Up or down?"', 'say "Up or down?"', write(2)]);
    await task.decideNext('Request changes: guess');
    await task.decideNext('Request changes: always up');

    expect((await task.decideNext()).kind).toBe('git_push');
    expect(task.turn(3)).toMatch(/--resume first.*Up or down\?.*always up/s);
    expect((await task.result()).status).toBe('completed');
    expect(task.pushed('cart.js')).toBe('2');
  });

  it('does not pass on the commit of an earlier round', async () => {
    const task = await startScriptedTask(mandate, [write(2), 'echo 1 > cart.js; say "It was right."']);
    await task.decideNext('Request changes: is this needed?');
    await task.decideNext();

    expect(await task.result()).toMatchObject({ status: 'completed', artifacts: [] });
  });

  it('fails the run if the answer is rejected', async () => {
    const task = await startScriptedTask(mandate, ['say Done']);
    await task.decideNext('that is wrong');

    expect((await task.result()).stages[0]).toMatchObject({
      status: 'failed',
      error: expect.stringContaining('that is wrong'),
    });
  });
});

it('shows the diff, the failed check and the command after the last round', async () => {
  const task = await startScriptedTask(mandate, [write(2), write(3)], { checks: ['grep -v 2 cart.js'], maxRounds: 1 });
  const item = await task.nextRequest();

  expect(await promptOf(item)).toMatch(/check-1 failed.*\+ 2\n.*mandate inbox.*Allow up to 2 rounds\?/s);
  expect(tryLocally(task, item)).toBe('2\n');
  await approve(item);
  await task.decideNext();
  expect((await task.result()).status).toBe('completed');
  expect(task.pushed('cart.js')).toBe('3');
});

it('says that new instructions restart a coding agent, and restarts it', async () => {
  const task = await startScriptedTask(mandate, ['touch "$here/working"; sleep 600', write(2)]);
  await until('the first turn', () => existsSync(path.join(task.folder, '../working')));

  const answer = await client.operate(task.runId, { order: 'redirect', by: 'gus', adjustments: 'Round down.' });
  await task.decideNext();

  expect(answer).toMatchObject({ message: expect.stringContaining('will end its turn') });
  expect((await task.result()).status).toBe('completed');
  expect(task.turn(2)).toEqual(expect.stringContaining('Round down.'));
});

it("removes a passed secret from the agent's reason for a call", async () => {
  vi.stubEnv('SHOP_KEY', 'plum-of-the-shell');
  onTestFinished(() => void vi.unstubAllEnvs());
  const call = `{"session_id":"s","cwd":"%s","tool_name":"Bash","tool_input":{"command":"git commit --no-verify # ask: it needs %s"}}`;
  const script = `printf '${call}' "$PWD" "$SHOP_KEY" | sh ../home/hook.sh > /dev/null; say Done`;
  const task = await startScriptedTask(mandate, [script], { environment: ['SHOP_KEY'] });

  const item = await task.decideNext();
  await task.decideNext();

  expect(item.context['reason']).toBe('it needs [removed]');
  expect((await task.result()).status).toBe('completed');
});
