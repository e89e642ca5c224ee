import { findRulesFile, loadRulesFile } from '../../rules/file.ts';
import type { Config } from '../../config/config.ts';
import { ALL_AGENTS } from '../../contract/rules.ts';
import { isAboutOwnAgent } from '../../judge/rule-line.ts';
import { describeSource, findSource } from '../../policy/rule-source.ts';
import { abbreviateNameList } from '../output.ts';
import { failureWithFix, passedCheck, warningWithFix, type CheckOutcome, type Diagnosis } from '../setup/diagnosis.ts';
import { readRulesIfPossible, type LoadedSource, type RulesInForce } from './agent-rules.ts';
import { findMisnamedFile, prepareFindings } from './findings.ts';
import { warnAboutLaptops } from './laptop-warning.ts';

/** Checks the rules of each agent with a key, and the lines of these files and of this project's. */
export async function checkRules(config: Config): Promise<Diagnosis[]> {
  // The check of the database reports why it cannot be read.
  const inForce = await readRulesIfPossible(config);
  const { agents, sources, hasLaptops, actions } = inForce;
  const forLaptops = hasLaptops ? findSource(sources, { owner: ALL_AGENTS, kind: 'applied' }) : undefined;
  const here = findRulesFile(process.cwd());
  const listFindings = await prepareFindings(config, inForce);
  const findings = new Set([
    ...[findMisnamedFile() ?? []].flat(),
    ...(here === undefined ? [] : listFindings(here, loadRulesFile(here))),
    ...agents.flatMap(({ source }) => (source?.file ? listFindings(source.file, source.loaded) : [])),
    ...(actions?.file ? listFindings(actions.file, actions.loaded) : []),
    ...(forLaptops?.file ? warnAboutLaptops(forLaptops.file, forLaptops.loaded.rules) : []),
  ]);
  return [
    ...agents.map(({ agent, source }) => ({ check: `rules of ${agent}`, ...checkSource(agent, source) })),
    ...(actions === undefined ? [] : [{ check: 'rules for actions', ...checkFaults(actions) }]),
    ...(here === undefined || here === actions?.file ? [] : checkFileIsUsed(here, agents)),
    ...[...findings].map((detail): Diagnosis => ({ check: 'rule', status: 'warn', detail })),
  ];
}

function checkFaults(source: LoadedSource): CheckOutcome {
  const detail = describeSource(source);
  if (source.faults === null) return passedCheck(detail);
  return failureWithFix(`${detail}: ${source.faults.replaceAll('\n', '; ')}`, `fix ${source.file}`);
}

function checkSource(agent: string, source: LoadedSource | undefined): CheckOutcome {
  const detail = describeSource(source);
  const give = `mandate apply FILE --agent ${agent}`;
  if (source?.faults) return checkFaults(source);
  if (source?.isGone && source.file !== null)
    return warningWithFix(detail, `if the file has moved, run: mandate keys create ${agent} --rules FILE, or: ${give}`);
  // The key of a laptop's hooks needs no rules on the server.
  return passedCheck(source?.version ? detail : `${detail}; give it rules with: ${give}`);
}

/** Warns if this project's file has lines for the tools of an agent, and all agents have other rules. */
function checkFileIsUsed(file: string, agents: RulesInForce['agents']): Diagnosis[] {
  const { rules, version } = loadRulesFile(file);
  const isForAgents = rules.lines.some(isAboutOwnAgent);
  if (!isForAgents || agents.length === 0 || agents.some(({ source }) => source?.version === version)) return [];
  const names = abbreviateNameList(agents.map(({ agent }) => agent));
  const detail = `${file} isn't used by any agent with a key; ${names} ${agents.length === 1 ? 'uses' : 'use'} other rules`;
  const todo = `if this project uses govern, run "mandate keys create NAME --rules ${file}", or: mandate apply ${file} --agent NAME`;
  return [{ check: 'tool rules', ...warningWithFix(detail, todo) }];
}
