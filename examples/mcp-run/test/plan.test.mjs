// Checks the agent's first plan with a dry run, which reads and calls the model, but runs no step and asks nobody.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';

await test("plans to move each invoice to its supplier's folder", (context) => {
  const plan = planWithInbox(context, { 'A-1.txt': 'Supplier: Acme', 'G-2.txt': 'Supplier: Globex' });

  const moves = plan.steps.filter(({ kind }) => kind === 'files/move_file').map(({ payload }) => payload);
  assert.deepEqual(moves, [
    { source: 'inbox/A-1.txt', destination: 'acme/A-1.txt' },
    { source: 'inbox/G-2.txt', destination: 'globex/G-2.txt' },
  ]);
  assert.deepEqual(plan.refused, []);
  assert.equal(plan.needsApproval, true);
});

await test('asks nobody if the inbox is empty', (context) => {
  const plan = planWithInbox(context, {});

  assert.deepEqual(plan.steps, []);
  assert.equal(plan.needsApproval, false);
});

/** Plans in a temporary folder, which has links to the project's files, and its own invoices and server. */
function planWithInbox(context, invoices) {
  const folder = mkdtempSync(path.join(tmpdir(), 'invoices-'));
  context.after(() => rmSync(folder, { recursive: true }));
  for (const name of readdirSync('.'))
    if (name !== 'invoices' && !name.startsWith('.')) symlinkSync(path.resolve(name), path.join(folder, name));
  const inbox = path.join(folder, 'invoices', 'inbox');
  mkdirSync(inbox, { recursive: true });
  for (const [name, text] of Object.entries(invoices)) writeFileSync(path.join(inbox, name), text);

  // Your shell's settings could select your team's server.
  const otherServer = /^(MANDATE_(?!CACHE)|TEMPORAL_(?!CLI_PATH)|DATABASE_URL)/;
  const inherited = Object.entries(process.env).filter(([name]) => !otherServer.test(name));
  const env = { ...Object.fromEntries(inherited), MANDATE_CONFIG: 'mandate.yaml', MANDATE_DATA: '.mandate-data' };
  return JSON.parse(execFileSync('mandate', ['plan', 'pipeline.yaml', '--json'], { cwd: folder, env }).toString());
}
