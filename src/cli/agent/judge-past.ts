import { basename } from 'node:path';
import { readConfig } from '../../config/config.ts';
import type { PastToolCall } from '../../contract/rules.ts';
import { getHomeFolder } from '../../files/home.ts';
import { toPosixPath } from '../../judge/local-context.ts';
import { DEFAULT_RULES, describeRulesOff, type LoadedRules } from '../../judge/rule-set.ts';
import { escapeControls, quoteInvalidValue } from '../../policy/plain-text.ts';
import { chooseSource, describeSource, findAppliedSource } from '../../policy/rule-source.ts';
import { findRulesFile, RULES_FILE } from '../../rules/file.ts';
import { addComparedCall, comparisonText, NOT_COMPARED, toVersion2 } from '../rules/compare-versions.ts';
import { judgeRecordedCall, type Candidate, type ReplayReport } from '../rules/replay.ts';
import { usageError } from '../errors.ts';
import { abbreviateNameList, printAnswer, printToStderr } from '../output.ts';
import { readRulesInForce } from '../rules/agent-rules.ts';
import { explainNoReplay, MS_PER_DAY, replayPastCalls, replayText } from '../rules/past.ts';
import { isInsideProject, judgePastCalls, pastReportText } from './past-calls.ts';

interface PastOptions {
  readonly project: string;
  /** The rules of `file`, or else those of the project. */
  readonly loaded: LoadedRules;
  /** A file to try for all calls. */
  readonly file: string | undefined;
  readonly agent: string | undefined;
  readonly json: boolean;
}

/** The agents whose calls each source of rules has judged. */
type Judged = Map<string, Set<string>>;

/** Prints what the rules would do with the sessions of coding agents, and what they would change for recorded calls. */
export async function printPastJudgements(past: string, options: PastOptions): Promise<void> {
  const { project, loaded, agent, json } = options;
  const days = Number(/^(\d{1,4})d$/.exec(past)?.[1]);
  if (!(days > 0))
    throw usageError(`--past ${quoteInvalidValue(past)} is invalid: use a number of days, such as 14d.`, {
      field: '--past',
      given: past,
    });
  const judged: Judged = new Map();
  let compared = NOT_COMPARED;
  const compare = async (call: PastToolCall, candidate: Candidate): Promise<void> => {
    const rules = toVersion2(candidate.loaded.rules);
    if (rules === undefined) return;
    const after = await judgeRecordedCall(call, { ...candidate, loaded: { ...candidate.loaded, rules } });
    compared = addComparedCall(compared, await judgeRecordedCall(call, candidate), after);
  };
  const recorded = await replay(days, options, judged, compare).catch((error: unknown) => {
    // The sessions of coding agents need no server.
    if (agent !== undefined) throw error;
    printToStderr(`Warning: ${escapeControls(explainNoReplay(error))}`);
    return undefined;
  });
  const sinceMs = Date.now() - days * MS_PER_DAY;
  const sessions =
    agent === undefined
      ? judgePastCalls(project, getHomeFolder(), sinceMs, loaded.rules, process.env, toVersion2(loaded.rules))
      : undefined;
  const { calls, changed } = sessions?.version2 ?? NOT_COMPARED;
  const version2 =
    calls + compared.calls === 0 ? undefined : { calls: calls + compared.calls, changed: changed + compared.changed };
  printAnswer(json, { ...sessions, recorded, version2 }, () => {
    const hasRecorded = recorded !== undefined && (recorded.calls + recorded.pruned > 0 || sessions === undefined);
    const hasSessions = sessions !== undefined && (sessions.calls > 0 || !hasRecorded);
    const sources = [...judged].map(([source, agents]) =>
      escapeControls(`Rules of ${abbreviateNameList([...agents])}: ${source}`),
    );
    return [
      ...(hasSessions ? [pastReportText(sessions), describeRulesOff(loaded.rules)] : []),
      ...(hasRecorded ? [[...sources, replayText(recorded, days)].join('\n')] : []),
      version2 && comparisonText(version2),
    ]
      .filter((text) => text !== undefined)
      .join('\n\n');
  });
}

async function replay(
  days: number,
  options: PastOptions,
  judged: Judged,
  inspect: (call: PastToolCall, candidate: Candidate) => Promise<void>,
): Promise<ReplayReport> {
  const { project, loaded, agent } = options;
  const config = readConfig(process.env);
  const { sources } = await readRulesInForce(config);
  const file = options.file ?? findRulesFile(project);
  const choose = (call: PastToolCall): (Candidate & { readonly source: string }) | undefined => {
    const here = { loaded, source: file ?? 'the built-in rules' };
    if (call.serverTool !== undefined) {
      const applied = call.followsApplied ? findAppliedSource(sources, call.agent)?.loaded : undefined;
      return isInsideProject(toPosixPath(call.folder), toPosixPath(project)) ? { ...here, applied } : undefined;
    }
    const source = chooseSource(sources, call.agent);
    // A team edits the file here, and applies it later.
    const isCopy = file !== undefined && source?.kind === 'applied' && basename(source.file ?? '') === RULES_FILE;
    if (options.file !== undefined || isCopy) return here;
    return { loaded: source?.loaded ?? { rules: DEFAULT_RULES, isMissing: true }, source: describeSource(source) };
  };
  return replayPastCalls(config, {
    days,
    agent,
    inspect,
    choose(call) {
      const chosen = choose(call);
      if (chosen !== undefined) judged.set(chosen.source, (judged.get(chosen.source) ?? new Set()).add(call.agent));
      return chosen;
    },
  });
}
