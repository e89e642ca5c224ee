import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ALL_AGENTS } from '../../contract/rules.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { findOwnRulesFile, findRulesFile } from '../../judge/project.ts';
import { findSource, FALLBACK_SOURCE } from '../../policy/rule-source.ts';
import type { Store } from '../../store/open.ts';
import { createSource, readInto } from '../../rules/source-file.ts';
import { listAgentsWithKeys } from '../../rules/view.ts';

interface Start {
  /** MANDATE_RULES. */
  readonly rulesFile: string | undefined;
  readonly dataFolder: string;
  /** Where a person has started the server. Undefined if a hook, an MCP session or a task has started it. */
  readonly startedIn: string | undefined;
}

/**
 * Returns a function that finds this server's file for agents without one of their own, such as those whose key was
 * created in a folder without rules.
 */
export async function prepareFallback(
  start: Start,
  { rules }: Pick<Store, 'rules'>,
): Promise<() => string | undefined> {
  const { rulesFile, dataFolder, startedIn } = start;
  const announced = findSource(await rules.listSources(ALL_AGENTS), FALLBACK_SOURCE);
  return () => {
    const files = [
      startedIn === undefined ? (announced?.file ?? undefined) : findRulesFile(startedIn),
      findOwnRulesFile(dataFolder),
    ];
    return rulesFile ?? files.find((each) => each !== undefined && existsSync(each));
  };
}

/**
 * Gives the keys of version 0.1.0 the file that its last server followed, wherever this one starts. Returns a sentence
 * about it, once.
 */
export async function keepEarlierFile(dataFolder: string, store: Store): Promise<string | undefined> {
  const note = join(dataFolder, HOOK_FOLDER, 'last-rules');
  const file = readOptionalText(note);
  const agents: string[] = [];
  for (const agent of existsSync(file) ? await listAgentsWithKeys(store) : []) {
    if (await store.rules.save(readInto(createSource(agent, 'file', file), file), { by: null }, 0)) agents.push(agent);
  }
  rmSync(note, { force: true });
  if (agents.length === 0) return undefined;
  return `These agents keep the rules in ${file}: ${agents.join(', ')}. Change that with: mandate keys create NAME --rules FILE`;
}
