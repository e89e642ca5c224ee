import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunReport } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

async function run(command: readonly string[]): Promise<RunReport> {
  const { agent, ...stage } = anAgentStage();
  const { runId } = await client.start(aRunRequest([{ ...stage, agent: { ...agent, command: [...command] } }]));
  return client.result(runId);
}

const errorOf = ({ stages }: RunReport): string | undefined => stages[0]?.error;
const node = (code: string): string[] => [process.execPath, '--input-type=module', '--eval', code];

it('shows the error that an agent throws first in its report, and keeps its log', async () => {
  const report = await run(node("throw new Error('The order 1017 is not in the shop')"));

  expect(errorOf(report)).toMatch(
    /^Error: The order 1017 is not in the shop\. Technical details: The agent's program exited with code 1/,
  );
  expect(errorOf(report)).not.toContain('Node.js v');
  expect(await client.log(report.runId, 'work')).toMatch(/Error: The order 1017 is not in the shop\n[^]*Node\.js v/);
});

it('uses the last event of type error if the log contains no error', async () => {
  const event = { type: 'error', errorType: 'NotFound', message: 'The order 1017 is not in the shop' };
  const report = await run(['sh', '-c', `echo looking >&2; echo '${JSON.stringify(event)}'; exit 1`]);

  expect(errorOf(report)).toMatch(
    /^The order 1017 is not in the shop\. Technical details: .* Last log lines: looking$/,
  );
});

it('the log keeps its last 64 KiB, whole characters alone, without credentials', async () => {
  const code =
    "console.error('ä'.repeat(100_000) + 'x'); console.error('token=ghp_0123456789abcdef'); process.exitCode = 1";
  const log = await client.log((await run(node(code))).runId, 'work');

  expect(Buffer.byteLength(log)).toBeGreaterThan(65_500);
  expect(Buffer.byteLength(log)).toBeLessThanOrEqual(65_536);
  expect(log).toMatch(/^ä+x\n/);
  expect(log).not.toContain('0123456789abcdef');
});

it('refuses the log of an unknown stage and lists the stages with one', async () => {
  const { runId } = await run(['true']);

  await expect(client.log(runId, 'wrok')).rejects.toThrow(/"wrok" is not an agent stage of run .*; choose from work/);
});
