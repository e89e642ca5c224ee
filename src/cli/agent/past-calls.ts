import { ADAPTERS } from '../../adapters/adapters.ts';
import { CLIENT_IDS } from '../../contract/coding-clients.ts';
import { decideCall, type RuleDecision } from '../../judge/hook/decide.ts';
import { createLocalContext, toPosixPath } from '../../judge/local-context.ts';
import type { RuleSet } from '../../judge/rule-set.ts';
import type { Permission } from '../../judge/rules.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { countText } from '../../policy/review/phrases.ts';
import { redactSecrets } from '../../policy/secrets.ts';
import { addComparedCall, NOT_COMPARED, type VersionComparison } from '../rules/compare-versions.ts';

interface Stopped {
  readonly count: number;
  readonly verdict: Permission;
  readonly rule: string;
  readonly call: string;
}

/** The effect that rules would have had on recorded sessions in a project. */
export interface PastReport {
  readonly sessions: number;
  readonly calls: number;
  readonly allowed: number;
  readonly denied: number;
  readonly asked: number;
  readonly stopped: readonly Stopped[];
  readonly version2?: VersionComparison | undefined;
}

const MAX_CALL_LENGTH = 100;

export function pastReportText({ sessions, calls, allowed, denied, asked, stopped }: PastReport): string {
  const lines = stopped.map(({ count, verdict, rule, call }) => {
    const text = escapeControls(redactSecrets(call.replaceAll(/\s+/g, ' ')).slice(0, MAX_CALL_LENGTH));
    return `${String(count).padStart(5)}  ${(verdict === 'deny' ? 'denied' : 'asked').padEnd(6)}  ${rule.padEnd(24)}  ${text}`;
  });
  const summary = `${countText(calls, 'call')} in ${countText(sessions, 'session')}: the rules would allow ${allowed}, deny ${denied}, and ask you about ${asked}.`;
  return [summary, ...lines].join('\n');
}

/** Judges the calls that coding agents have recorded since a time, in milliseconds, and compares `upgraded` rules. */
export function judgePastCalls(
  project: string,
  home: string,
  sinceMs: number,
  rules: RuleSet,
  env: NodeJS.ProcessEnv = {},
  upgraded?: RuleSet,
): PastReport {
  const context = createLocalContext(project, true);
  const counts = { allow: 0, deny: 0, ask: 0 };
  const stopped = new Map<string, Stopped>();
  let sessions = 0;
  let version2: VersionComparison | undefined;
  const search = { project, home, env, sinceMs };
  for (const recorded of CLIENT_IDS.flatMap((client) => ADAPTERS[client].sessions?.(search) ?? [])) {
    const calls = recorded
      .map((call) => ({ ...call, folder: toPosixPath(call.folder ?? project) }))
      .filter(({ folder }) => isInsideProject(folder, toPosixPath(project)));
    if (calls.length > 0) sessions += 1;
    for (const { folder, branch = context.branch, tool, input, timeMs: now = Date.now() } of calls) {
      const decide = (each: RuleSet): RuleDecision =>
        decideCall({ tool, input }, { ...context, folder, branch }, { ...each, isShadow: false, now });
      const decision = decide(rules);
      if (upgraded !== undefined) version2 = addComparedCall(version2 ?? NOT_COMPARED, decision, decide(upgraded));
      const { verdict, rule } = decision;
      counts[verdict] += 1;
      if (verdict === 'allow') continue;
      const command = input['command'] ?? input['cmd'];
      const call = typeof command === 'string' ? command : `${tool} ${JSON.stringify(input)}`;
      const key = `${rule} ${call}`;
      stopped.set(key, { count: (stopped.get(key)?.count ?? 0) + 1, verdict, rule, call });
    }
  }
  const calls = counts.allow + counts.deny + counts.ask;
  const found = [...stopped.values()].sort((one, other) => other.count - one.count);
  return { sessions, calls, allowed: counts.allow, denied: counts.deny, asked: counts.ask, stopped: found, version2 };
}

export function isInsideProject(folder: string, project: string): boolean {
  return folder === project || folder.startsWith(`${project}/`);
}
