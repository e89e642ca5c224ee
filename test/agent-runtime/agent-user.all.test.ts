import { chmod, copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { validateAgentUser } from '../../src/agent-runtime/agent-user.ts';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import { createMandate } from '../../src/client.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';

// The usual ids of the user `nobody`. No such account needs to exist.
const USER = { uid: 65_534, gid: 65_534 };
const isRoot = process.getuid?.() === 0;

let mandate: Mandate;
let secret: string;
beforeEach(async () => {
  mandate = await startMandate({ env: { MANDATE_AGENT_USER: '65534:65534' }, roles: [] });
  secret = path.join(mandate.folder, 'secret');
  await writeFile(secret, 'secret', { mode: 0o600 });
});
afterEach(() => mandate.stop());

describe.runIf(isRoot)('an agent that runs as another user', () => {
  it('reads its artifacts and writes its workspace, but cannot access its worker', async () => {
    await chmod(mandate.folder, 0o711);
    await mandate.work();
    const script = `
      can() { "$@" >/dev/null 2>&1 && echo true || echo false; }
      environ() { ps eww -o command= -p $PPID | grep PATH=; }
      read -r packet; workspace=\${packet#*\\"workspace\\":\\"}; workspace=\${workspace%%\\"*}
      echo made > "$workspace/made"; chmod 600 "$workspace/made"; ln -s ${secret} "$workspace/link"
      echo '{"type":"output","name":"made","path":"made"}'
      echo '{"type":"output","name":"link","path":"link"}'
      echo '{"type":"output","name":"seen","content":{"uid":'$(id -u)',"groups":"'$(id -G)'","home":"'$HOME'",
        "environ":'$(can environ)',"secret":'$(can cat ${secret})',"folder":'$(can ls ${mandate.folder})'}}' | tr -d '\\n'
      echo; echo '{"type":"done"}'`;
    const check = { name: 'it', command: ['sh', '-c', 'id -u; cat "$0"', '{{artifacts.made}}'] };
    const stage = anAgentStage([], { verify: [check], artifacts: ['made'] });
    const client = createMandate(mandate.client);

    const { runId } = await client.start(
      aRunRequest([{ ...stage, agent: { ...stage.agent, command: ['sh', '-c', script] } }]),
    );
    const report = await client.result(runId);

    expect(report).toMatchObject({ status: 'completed', artifacts: [{ name: 'made', size: 5 }] });
    const outputs = await mandate.store.outputs.list({ run: runId });
    const seen = outputs.find(({ name }) => name === 'seen');
    expect(seen?.content).toEqual({
      content: { uid: 65_534, groups: '65534', home: '', environ: false, secret: false, folder: false },
    });
    const facts = await mandate.store.ledger.listEntries({ run: runId });
    expect(facts.find(({ type }) => type === 'message.refused')?.body['reason']).toMatch(/is outside the workspace/);
    expect(facts.find(({ type }) => type === 'check.ran')?.body['detail']).toBe('65534 | made');
  });

  it('is revoked after it became root', async () => {
    await chmod(mandate.folder, 0o711);
    await mandate.work();
    const program = path.join(mandate.folder, 'root-sleep');
    await copyFile('/bin/sleep', program);
    await chmod(program, 0o4755);
    const stage = anAgentStage();
    const client = createMandate(mandate.client);

    const { runId } = await client.start(
      aRunRequest([{ ...stage, agent: { ...stage.agent, command: [program, '60'] } }]),
    );

    expect(await client.result(runId)).toMatchObject({
      status: 'revoked',
      violations: [{ type: 'UNRECORDED_ROOT', message: expect.stringContaining('(root-sleep) as root') }],
    });
  });

  it('is ended after it became root as an overseer', async () => {
    await chmod(mandate.folder, 0o711);
    await mandate.work();
    const program = path.join(mandate.folder, 'root-sleep');
    await copyFile('/bin/sleep', program);
    await chmod(program, 0o4755);
    const error = JSON.stringify({ type: 'error', errorType: 'ToolError', message: 'no answer after 3 s' });
    const stage = anAgentStage();
    const agent = {
      ...stage.agent,
      command: ['sh', '-c', 'echo "$0"; echo "$0"; echo "$0"; exec sleep 60', error],
      budget: { overseerAgent: { id: 'chief', command: [program, '60'], timeoutSeconds: 20 } },
    };
    const client = createMandate(mandate.client);

    const { runId } = await client.start(aRunRequest([{ ...stage, agent }]));

    const { status, stages } = await client.result(runId);
    expect(status).toBe('failed');
    expect(stages[0]?.error).toEqual(
      expect.stringMatching(/Overseer chief gave no plan: Agent chief runs the process \d+ \(root-sleep\) as root/),
    );
  });

  it('cannot submit a file that it may not read, even if it replaces its file with a link', async () => {
    const artifacts = createArtifactStore(path.join(mandate.folder, 'artifacts'));

    await expect(artifacts.storeFile(secret, USER)).rejects.toThrow(/agent's user cannot read/);
  });

  it('is rejected if it cannot reach its workspace', async () => {
    await expect(mandate.work(['agents'])).rejects.toThrow(
      /^MANDATE_AGENT_USER cannot be used: user 65534 cannot enter the folder .*workspaces; run "chmod o\+x" for every folder in this path/,
    );
  });
});

it('only root can run agents as another user', async () => {
  const itself = process.geteuid?.() ?? 0;
  process.seteuid?.(isRoot ? USER.uid : itself);
  const obstacle = await validateAgentUser({ uid: 12_345, gid: 12_345 }, '/');
  process.seteuid?.(itself);

  expect(obstacle).toMatch(/cannot start and stop programs as user 12345 \(EPERM\); run the worker as root/);
});
