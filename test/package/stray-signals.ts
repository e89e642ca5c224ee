import { expect } from 'vitest';
import type { RunReport } from '../../src/contract/run/run.ts';
import { quoteForShell } from '../../src/values/plain-text.ts';
import type { OpenRequest } from '../../src/workflows/messages.ts';
import { until } from '../support/until.ts';
import type { Reader } from './tutorial.ts';

type Verdict = 'approve' | 'reject';

const gate = (name: string) => ({ kind: 'gate', name, approval: { title: name, approvers: [{ id: 'lea' }] } });

// The first stage waits for a file, so that a signal can come before any request.
const WAIT = `until [ -f go ]; do sleep 0.2; done; rm go; echo '{"type": "done", "summary": "waited"}'`;
const HOLD = { id: 'holder', command: ['sh', '-c', WAIT], objective: 'Wait.' };
const INPUT = {
  requester: 'gus',
  pipeline: {
    name: 'gates',
    stages: [
      { kind: 'agent', name: 'hold', agent: HOLD },
      gate('first'),
      gate('second'),
      { kind: 'parallel', name: 'both', branches: [[gate('left')], [gate('right')]] },
    ],
  },
};

/**
 * Sends signals early, twice, late and with two gates open, with only the `temporal` command and `mandate prove`. The
 * reader is in the tutorial's project, and with proofs has the tokens GUS and LEA.
 */
export async function checkStraySignals(reader: Reader, { hasProofs }: { hasProofs: boolean }): Promise<void> {
  const id = hasProofs ? 'gates-with-proofs' : 'gates';
  const temporal = (command: string) => reader.run(`temporal workflow ${command} --workflow-id ${id} --output json`);
  const query = async <Result>(type: string): Promise<Result> => {
    const { queryResult } = JSON.parse(await temporal(`query --type ${type}`)) as { queryResult: [Result] };
    return queryResult[0];
  };
  // The command prints an empty list as null.
  const listOpen = async () => (await query<OpenRequest[] | null>('openRequests')) ?? [];
  const waitForGate = (name: string) =>
    until(`the gate ${name}`, async () => (await listOpen()).find(({ stage }) => stage === name));
  const send = (verdict: Verdict, payload: string) =>
    temporal(`signal --name ${verdict} --input ${quoteForShell(payload)}`);
  const expectRefusal = async (verdict: Verdict, payload: string, cause: RegExp, stillOpen: string[]) => {
    await send(verdict, payload);
    await until(`the refusal ${cause}`, async () => {
      const { currentDetails = '' } = await query<{ currentDetails?: string }>('__temporal_workflow_metadata');
      return cause.test(currentDetails);
    });
    expect(new Set((await listOpen()).map(({ stage }) => stage))).toEqual(new Set(stillOpen));
  };
  const prove = (verdict: Verdict, { requestId, digest }: OpenRequest) =>
    reader.run(`MANDATE_TOKEN=$LEA mandate prove ${verdict} --digest ${digest} --reason read ${requestId}`);
  const decide = async (verdict: Verdict, request: OpenRequest) =>
    hasProofs ? prove(verdict, request) : JSON.stringify({ by: 'lea', requestId: request.requestId });
  const unnamed = JSON.stringify({ by: 'lea' });

  const plainInput = `printf %s ${quoteForShell(JSON.stringify(INPUT))}`;
  const input = await reader.run(
    hasProofs ? `${plainInput} | MANDATE_TOKEN=$GUS mandate prove start ${id} -` : plainInput,
  );
  await temporal(`start --type governedRun --task-queue mandate --input ${quoteForShell(input)}`);

  // Early. A proof cannot come early, because it needs the id of the request.
  await expectRefusal('approve', unnamed, /before the run had opened a request/, []);
  await reader.run('touch go');
  const first = await waitForGate('first');
  if (hasProofs) await expectRefusal('approve', unnamed, /from lea for request .*proof/, ['first']);

  // Twice: at once, and again when the next gate is open.
  const approval = hasProofs ? await prove('approve', first) : unnamed;
  await send('approve', approval);
  await send('approve', approval);
  const second = await waitForGate('second');
  await send('approve', approval);

  // Late. Signals are judged in order, so this refusal also shows that the repetition has left the second gate open.
  await expectRefusal('reject', await decide('reject', first), new RegExp(`reject .*${first.requestId}`), ['second']);
  await send('approve', await decide('approve', second));

  // Two gates are open.
  const [left, right] = [await waitForGate('left'), await waitForGate('right')];
  await expectRefusal('approve', unnamed, /has opened 4 so far/, ['left', 'right']);
  await expectRefusal('reject', unnamed, /2 were open/, ['left', 'right']);
  await send('approve', await decide('approve', left));
  await until('the left gate to pass', async () => (await listOpen()).length === 1);
  await send('reject', await decide('reject', right));

  const { result } = JSON.parse(await temporal('result')) as { result: RunReport };
  const verdicts = result.approvals.map(({ title, decisions }) => [title, decisions.map(({ verdict }) => verdict)]);
  expect(result.status).toBe('rejected');
  expect(Object.fromEntries(verdicts)).toEqual({
    first: ['approve'],
    second: ['approve'],
    left: ['approve'],
    right: ['reject'],
  });
}
