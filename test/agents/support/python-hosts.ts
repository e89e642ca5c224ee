import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { mergePythonPackage } from '../../../scripts/python-module.mjs';
import type { JsonObject } from '../../../src/contract/json.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { installPythonPackages, PYTHON_SOURCE } from '../../support/python.ts';
import { until } from '../../support/until.ts';

const RULES = `
approvers: [ana]
deny:
  - { tool: erase, because: it is forbidden }
  - { tool: refund, when: has(input.is_forced) && input.is_forced == true, because: it is forbidden }
  - { tool: refund, when: has(context.user) && context.user == "eve", because: it is forbidden }
ask: [{ tool: wire, editable: [amount, account, toAccount] }, { tool: hold }]
allow: [{ tool: '*' }]
`;

function approveWith(edits: JsonObject): { verdict: 'approve'; edits?: JsonObject } {
  return { verdict: 'approve', ...(Object.keys(edits).length > 0 && { edits }) };
}

/** Runs a file of Python tests with the copied library, against a real Mandate. Returns the report of unittest. */
export async function runPythonTests(name: string, packages: readonly string[]): Promise<string> {
  const [python, world] = await Promise.all([installPythonPackages(packages), CallWorld.start({ rules: RULES })]);
  const folder = mkdtempSync(join(tmpdir(), 'mandate-python-'));
  onTestFinished(() => world.stop().finally(() => rmSync(folder, { recursive: true, force: true })));
  const release = readFileSync(new URL('../../releases/mandate_tools-0.9.0.py.gz', import.meta.url));
  writeFileSync(join(folder, 'released.py'), gunzipSync(release));
  writeFileSync(join(folder, 'mandate_tools.py'), mergePythonPackage(join(PYTHON_SOURCE, 'mandate_tools')));
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key, PYTHONPATH: folder };
  const file = fileURLToPath(new URL(`../frameworks/${name}`, import.meta.url));

  const running = execa(python, [file], { env, reject: false });
  let isRunning = true;
  void running.finally(() => (isRunning = false));
  const decided = new Set<string>();
  const decide = async (): Promise<boolean> => {
    for (const { requestId } of await world.client.inbox()) {
      if (decided.has(requestId)) continue;
      decided.add(requestId);
      const wanted = (await world.client.request(requestId)).action.payload['wanted'];
      if (typeof wanted !== 'string') continue;
      const edits = JSON.parse(wanted) as JsonObject | null;
      const decision = edits === null ? ({ verdict: 'reject', reason: 'Too much.' } as const) : approveWith(edits);
      await castVote(world.client, requestId, { by: 'ana', ...decision });
    }
    return !isRunning;
  };
  await until('the end of the Python tests', decide, 800);

  return (await running).stderr;
}
