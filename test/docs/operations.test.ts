import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { BadConfiguration } from '../../src/config/configuration-errors.ts';
import { TASK_QUEUES } from '../../src/contract/ids.ts';
import { firstCells, tablesOf } from './tables.ts';

it('the page about settings lists every environment variable once', async () => {
  const tables = await readTables('reference/settings');
  const names = [...tables.values()].flatMap(firstCells).filter((name) => /^[A-Z_]+$/.test(name));

  expect(names.sort()).toEqual(knownVariables().sort());
});

it('the page about deployment lists every role with its task queue', async () => {
  const listed = (await readTables('operations/deploy')).get('Roles')?.map(([role, queue]) => [role, queue]);

  const queues = Object.entries(TASK_QUEUES).map(([role, queue]) => [`\`${role}\``, `\`${queue}\``]);
  expect(listed).toEqual([...queues, ['`mail`', 'none']]);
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
