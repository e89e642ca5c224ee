import { resolve } from 'node:path';
import type { Config } from '../../config/config.ts';
import { expandHome } from '../../files/home.ts';
import { chooseSource, describeSource, findSource } from '../../policy/rule-source.ts';
import { invalidInput } from '../errors.ts';
import { findSourceHere, loadFile, readRulesInForce, type LoadedSource } from './agent-rules.ts';
import { findMisnamedFile } from './findings.ts';

/** What a new key means for the rules of its agent. */
interface KeyRules {
  /** The source to remember. Undefined if the agent keeps its own. */
  readonly remembered: LoadedSource | undefined;
  readonly inForce: LoadedSource | undefined;
  /** Says which rules apply, and which do not. */
  readonly notes: readonly string[];
}

/** Chooses the rules file for a new key: the given one, the one that the agent has, or that of this folder. */
export async function chooseKeyRules(agent: string, given: string | undefined, config: Config): Promise<KeyRules> {
  const current = await readRulesInForce(config);
  const here =
    given === undefined ? findSourceHere(current, agent) : loadFile(agent, 'file', resolve(expandHome(given)));
  if (given !== undefined && here.faults !== null)
    throw invalidInput(here.faults, { field: 'rules', given, hint: 'No key was created.' });
  const earlier = findSource(current.sources, { owner: agent, kind: 'file' });
  // A file that an agent has only taken from the server gives way to that of a project.
  const keeps = given === undefined && earlier !== undefined && (earlier.folder === null || here.folder !== null);
  const inForce = chooseSource(keeps ? current.sources : [here, ...current.sources], agent);
  const notes = [`Rules for ${agent}: ${describeSource(inForce)}.`];
  if (here.folder === null && inForce?.version !== here.version && inForce?.file !== here.file)
    notes.push(`Warning: ${here.file} does not apply to ${agent}. ${adviseOnUnusedFile(agent, here, inForce)}`);
  if (!config.mode.hostsAgents && !inForce?.file)
    notes.push(`To upload rules, run: mandate apply FILE --agent ${agent}`);
  const misnamed = findMisnamedFile();
  if (misnamed !== undefined) notes.push(`Warning: ${misnamed}.`);
  return { remembered: keeps ? undefined : here, inForce, notes };
}

function adviseOnUnusedFile(agent: string, { file }: LoadedSource, inForce: LoadedSource | undefined): string {
  return inForce?.kind === 'file'
    ? `Give this project's agent another name, or change the rules for ${agent} with: mandate keys create ${agent} --rules ${file}`
    : `To make it apply, run: mandate apply ${file} --agent ${agent}`;
}
