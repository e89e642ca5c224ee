import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { DEFAULT_POLL_SECONDS } from '../../packages/tools/temporal/options.ts';
import { readConfig } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';
import { TOOL_CALL } from '../../src/contract/call/call.ts';
import { CALLS_QUEUE, MARKS_WORKFLOW, RESTRICTION_COPY, MAIL_QUEUE, TASK_QUEUES } from '../../src/contract/ids.ts';
import { firstCells, tablesOf } from './tables.ts';

it('the page about settings lists every environment variable once', async () => {
  const tables = await readTables('reference/settings');
  const names = [...tables.values()].flatMap(firstCells).filter((name) => /^[A-Z_]+$/.test(name));

  expect(names.sort()).toEqual(knownVariables().sort());
});

it('the page about deployment lists every role with its task queue', async () => {
  const listed = (await readTables('operations/separate-roles')).get('Roles')?.map(([role, queue]) => [role, queue]);

  const queues = Object.entries(TASK_QUEUES).map(([role, queue]) => [`\`${role}\``, `\`${queue}\``]);
  expect(listed).toEqual([...queues, ['`mail`', `\`${MAIL_QUEUE}\``]]);
});

it('the page about deployment says that standalone activities are a preview in the server that compose pins', async () => {
  const compose = await readFile(new URL('../../docker-compose.yml', import.meta.url), 'utf8');
  const page = await readFile(new URL('../../docs/operations/separate-roles.md', import.meta.url), 'utf8');

  const [, version] = /temporalio\/server:(\d+\.\d+)/.exec(compose) ?? [];
  expect(page).toContain(`In server ${version} they are a public preview`);
});

it('the page about monitoring explains everything in Temporal that no worker executes', async () => {
  const rows = (await readTables('operations/monitoring')).get('Expected failures in the Temporal UI');

  expect(firstCells(rows)).toEqual([TOOL_CALL, RESTRICTION_COPY, MARKS_WORKFLOW, CALLS_QUEUE]);
});

it("the cost of Temporal Cloud includes the plugin's polling", async () => {
  const rows = (await readTables('operations/platforms')).get('Cost');

  const [, actionsPerHour] = rows?.find(([what]) => what?.includes('plugin')) ?? [];
  expect(Number(actionsPerHour)).toBe(3_600 / DEFAULT_POLL_SECONDS);
});

async function readTables(page: string): Promise<Map<string, string[][]>> {
  return tablesOf(await readFile(new URL(`../../docs/${page}.md`, import.meta.url), 'utf8'));
}

/** Returns the variables in the error for an unknown one. */
function knownVariables(): string[] {
  try {
    readConfig({ MANDATE_NONSENSE: 'yes' });
  } catch (error) {
    if (!(error instanceof BadConfiguration)) throw error;
    return /known: (.*)\.$/.exec(error.message)?.[1]?.split(', ') ?? [];
  }
  return [];
}
