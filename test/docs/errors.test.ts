import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import type { MandateError } from '../../src/client.ts';
import { Refusal } from '../../src/contract/approval/terms.ts';
import { FAILURES } from '../../src/failures.ts';
import { firstCells, tablesOf } from './tables.ts';

const page = await readFile(new URL('../../docs/reference/errors.md', import.meta.url), 'utf8');
const tables = tablesOf(page);

// A type that is missing here, or too many, does not compile.
const CLIENT_ERRORS = {
  InvalidInput: true,
  InvalidRequest: true,
  Frozen: true,
  UnknownRun: true,
  UnknownRequest: true,
  UnknownSchedule: true,
  UnknownSession: true,
  NotEnded: true,
  RunFailed: true,
  RequestFailed: true,
  NoWorker: true,
  NotSignedIn: true,
  NotAllowed: true,
  VersionMismatch: true,
  Unavailable: true,
} satisfies Record<MandateError['type'], true>;

describe('the page about errors', () => {
  it('lists every failure type, and whether it is retried', () => {
    const listed = tables.get('Workflow and activity failures')?.map(([type, retried]) => [type, retried]);

    expect(listed).toEqual(
      Object.entries(FAILURES).map(([type, { retryable }]) => [`\`${type}\``, retryable ? 'yes' : 'no']),
    );
  });

  it('lists every type of the client library', () => {
    expect(typesIn('Client library errors')).toEqual(Object.keys(CLIENT_ERRORS));
  });

  it('lists every answer that a decision can get', () => {
    expect(firstCells(tables.get('Decision outcomes'))).toEqual(['accepted', ...Refusal.options, 'Recorded']);
  });

  it('lists every type of error of the command line', async () => {
    const folder = new URL('../../src/cli/', import.meta.url);
    const names = (await readdir(folder, { recursive: true })).filter((name) => name.endsWith('.ts'));
    const files = names.map((name) => readFile(new URL(name, folder), 'utf8'));

    const given = (await Promise.all(files)).flatMap((text) => [...text.matchAll(/new CommandError\(\s*'(\w+)'/g)]);

    const listed = [...typesIn('CLI errors'), ...Object.keys(CLIENT_ERRORS)];
    expect(listed).toEqual(expect.arrayContaining(given.map(([, type]) => type)));
  });
});

/** The types that a section names. */
function typesIn(title: string): string[] {
  const [, section = ''] = new RegExp(`## ${title}\n(.*?)\n## `, 's').exec(page) ?? [];
  return [...section.matchAll(/`([A-Z]\w+)`/g)].map(([, type = '']) => type);
}
