import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import { PINS_FILE, type McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import { loadMcpKind } from '../../../../src/integrations/mcp/kinds/define.ts';
import { CrmWorld } from './crm-world.ts';
import { CRM_COMMAND, CRM_SETTINGS, pinCrm } from './crm.ts';

const SERVER = { ...CRM_SETTINGS, command: CRM_COMMAND };

it("keeps a tool's digest, and so its approvals, when its server's instructions are pinned", () => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-instructions-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const load = (more: object) => {
    writeFileSync(path.join(folder, PINS_FILE), JSON.stringify({ ...JSON.parse(pinCrm('crm')), ...more }));
    return loadMcpKind(parseWrittenConfig({ mcp: { crm: SERVER } }, folder).kinds[0] as McpKind).mcp;
  };
  const { pinDigest } = load({})!;

  expect(load({ crm: { instructions: 'Be brief.' } })).toMatchObject({ pinDigest, instructions: 'Be brief.' });
});

it("quotes the pinned instructions of the stage's servers once, as their words", async () => {
  const names = ['reading', 'acting', 'unused'];
  const instructions = names.map((name) => [name, { instructions: `Advice of ${name}.\n\nGo on.` }]);
  const pins = { ...JSON.parse(pinCrm(...names)), ...Object.fromEntries(instructions) };
  const world = new CrmWorld();
  await world.open({
    config: { mcp: Object.fromEntries(names.map((name) => [name, SERVER])) },
    files: { [PINS_FILE]: JSON.stringify(pins) },
    roles: ['worker'],
  });
  onTestFinished(() => world.close());
  await world.startWorker();
  const actions = ['acting/open', 'acting/close'].map((kind) => ({ kind, approval: 'rules' as const }));
  const run = await world.start({ stage: { actions, reads: ['reading'] } });
  const { prompt } = (await run.next()).turn;

  expect(prompt.match(/Advice of \w+/g)).toEqual(['Advice of reading', 'Advice of acting']);
  expect(prompt).toMatch(/server acting .* the server's words.*\n"Advice of acting\.\\n\\nGo on\."/);
});
