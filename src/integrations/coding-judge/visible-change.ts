import type { JsonObject } from '../../contract/json.ts';
import type { JudgedCommand } from './judge.ts';
import { readOwnCall } from './own-call.ts';

/**
 * Returns whether the arguments of a call show that it would change something. Such a call is no read, whatever its
 * server or the configuration says about the tool.
 */
export function showsChange({ server, name }: { server: string; name: string }, input: JsonObject): boolean {
  return readOwnCall({ tool: `${server}/${name}`, input }).some(isChange);
}

function isChange({ findings, changes = [], push, changesDatabase }: JudgedCommand): boolean {
  const changesFile = changes.some(({ path }) => !path.startsWith('/dev/'));
  return findings.length > 0 || changesFile || push !== undefined || changesDatabase?.() === true;
}
