import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ALL_AGENTS } from '../contract/rules.ts';
import { readOptionalText } from '../files/read-file.ts';
import { findRulesFile, RULES_FILE } from '../judge/project.ts';
import { findSource } from '../policy/rule-source.ts';
import type { Store } from '../store/open.ts';

interface Start {
  /** MANDATE_RULES. */
  readonly rulesFile: string | undefined;
  readonly dataFolder: string;
  /** Where a person has started the server. Undefined if a hook, an MCP session or a task has started it. */
  readonly startedIn: string | undefined;
}

// Version 0.1.0 kept its server's file here.
const EARLIER_FILE = join('judge', 'last-rules');

/**
 * Returns a function that finds this server's file for agents without one of their own: keys of version 0.1.0, and
 * keys from a folder without rules.
 */
export async function prepareFallback(
  start: Start,
  { rules }: Pick<Store, 'rules'>,
): Promise<() => string | undefined> {
  const { rulesFile, dataFolder, startedIn } = start;
  const announced = findSource(await rules.listSources(ALL_AGENTS), { owner: ALL_AGENTS, kind: 'file' });
  const earlier = announced?.file ?? readOptionalText(join(dataFolder, EARLIER_FILE));
  return () => {
    const files = [startedIn === undefined ? earlier : findRulesFile(startedIn), join(dataFolder, RULES_FILE)];
    return rulesFile ?? files.find((each) => each !== undefined && existsSync(each));
  };
}
