import type { AgentSession } from '../contract/agent/session.ts';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { UnusedApprovals } from '../contract/call/unused-approval.ts';
import type { PauseView } from '../contract/pause.ts';
import type { RunState } from '../contract/run/run.ts';
import { displayNameOfCodingAgent, formatShortSessionId } from '../policy/approval/agent-call-request.ts';
import { explainUnused, UNUSED_REMEDY } from '../policy/call/unused-approval.ts';
import type { HealthProblem } from '../display/operations/health.ts';
import { describePausedScope, findStopStanding } from '../display/operations/pause-name.ts';
import { describeStopStanding } from '../display/operations/stop-standing.ts';
import { getRunStanding } from '../display/run/standing.ts';
import { escapeControls } from '../values/plain-text.ts';
import { countText } from '../values/count-text.ts';
import type { CoverageGap } from './agent/check/coverage.ts';
import { listTeamRows, type TeamStatus } from './agent/setup/team.ts';
import { formatTimeLeft } from './approval/inbox-table.ts';
import { hasDisplay, type CallNames } from './displayed-calls.ts';
import { shortenId } from './ids.ts';
import type { UndecidableRequest } from './status-undecidable.ts';
import { formatAge } from './times.ts';
import { formatFields } from './output.ts';

export interface Activity {
  /** The open requests that the user may decide. */
  readonly requests: readonly InboxRow[];
  /** The open requests that too few existing people can decide, if there are any. */
  readonly undecidable?: readonly UndecidableRequest[];
  /** The sessions of coding agents with a recent call. */
  readonly sessions: readonly AgentSession[];
  readonly runs: readonly RunState[];
  readonly pauses: readonly PauseView[];
  /** The number of actions whose outcome is unknown. */
  readonly unknowns: number;
  readonly unusedApprovals: UnusedApprovals;
  /** Why these lists could not be read. */
  readonly error?: string;
}

export interface ShownStatus extends Activity {
  readonly server: 'running' | 'starting' | 'unreachable' | 'stopped';
  /** Set if it is stopped, and hooks start it when they need it. */
  readonly startsOnDemand?: true;
  readonly page?: string;
  /** The address at which other machines reach the page. */
  readonly shared?: string;
  readonly outages: readonly HealthProblem[];
  /** Set if the hooks of this machine ask a team's server. */
  readonly team?: TeamStatus;
  readonly rules: {
    readonly file?: string;
    /** A rules file that has vanished, and whose restrictions stay. */
    readonly goneFile?: string;
    readonly isShadow: boolean;
    readonly faults?: string;
    readonly isKept?: true;
    /** Names the built-in rules that the file leaves out, if a hook follows it. */
    readonly off?: string;
    /** The lines that do not do what they seem to do. */
    readonly problems?: readonly string[];
  };
  /** The agents with a key, and where their rules come from. */
  readonly agents: readonly { readonly agent: string; readonly rules: string; readonly problems?: readonly string[] }[];
  /** The kinds that the rules judge, and where their rules come from. */
  readonly actions?: {
    readonly kinds: readonly string[];
    readonly rules: string;
    readonly problems?: readonly string[];
  };
  readonly clients: readonly { readonly client: string; readonly hasHook: boolean; readonly problem?: string }[];
  /** The clients that Mandate has no hook for, or that are too old for it. */
  readonly notCovered?: readonly CoverageGap[];
}

type Row = readonly [string, string | undefined];

const MAX_LINES = 5;

const SERVER: Readonly<Record<ShownStatus['server'], string>> = {
  running: 'running',
  starting: 'starting',
  unreachable: 'not responding. If it is suspended, resume it with: mandate dev',
  stopped: 'not running. Start it with: mandate dev --detach',
};

const ON_DEMAND = 'not running. Hooks start it when a call needs the inbox. Start it now with: mandate dev --detach';

/** Returns the requests and actions that the status may need a call's name for. */
export function listStatusCallIds({ requests, undecidable = [], unusedApprovals }: Activity): string[] {
  const calls = requests.slice(0, MAX_LINES).filter(hasDisplay);
  return [
    ...[...calls, ...undecidable.slice(0, MAX_LINES)].map(({ requestId }) => requestId),
    ...unusedApprovals.oldest.slice(0, MAX_LINES).map(({ actionId }) => actionId),
  ];
}

function describeServer({ server, startsOnDemand, outages }: ShownStatus): string {
  if (startsOnDemand) return ON_DEMAND;
  // The outage says how to start this server.
  return outages.some(({ check }) => check === 'server') ? 'not running' : SERVER[server];
}

export function statusText(
  status: ShownStatus,
  callNames: CallNames = new Map(),
  { hostsAgents = true, hasHookFiles = false } = {},
): string {
  const { server, page, error, clients, team, outages } = status;
  const listProblems = (label: string, hasHook: boolean): Row[] =>
    clients
      .filter((each) => each.problem !== undefined && each.hasHook === hasHook)
      .map(({ client, problem }, index) => [
        index === 0 ? label : '',
        `${displayNameOfCodingAgent(client)}: ${problem}`,
      ]);
  const agents = status.agents.map(({ agent, rules }) => `${agent}: ${rules}`);
  const own = status.rules.problems ?? [];
  const { actions } = status;
  const owners = actions === undefined ? status.agents : [...status.agents, { agent: 'actions', ...actions }];
  const ofAgents = owners.flatMap(({ agent, problems = [] }) =>
    problems.filter((text) => !own.includes(text)).map((text) => `rules of ${agent}, ${text}`),
  );
  const problems = [...own, ...ofAgents];
  const local: readonly Row[] = [
    ['Mandate', error !== undefined && server === 'unreachable' ? 'unavailable' : describeServer(status)],
    ['web UI', page],
    ['shared at', status.shared],
    ...(error === undefined ? listActivityRows(status, callNames) : []),
  ];
  // A member of a team needs no server of their own.
  const showsLocal = team === undefined || server !== 'stopped';
  const usesHooks = hostsAgents && (hasHookFiles || clients.some(({ hasHook }) => hasHook));
  // The built-in rules only apply to coding agents.
  const showsRules = usesHooks || (hostsAgents && (status.rules.file ?? status.rules.goneFile) !== undefined);
  const rows: readonly Row[] = [
    ...(team === undefined ? [] : listTeamRows(team)),
    ...(showsLocal ? local : []),
    ['rules', showsRules ? describeRules(status.rules, status.team !== undefined) : undefined],
    ['', status.rules.off],
    ...(agents.length === 0 ? [] : listRows('agents', agents, 'mandate keys')),
    ['actions', actions && `${actions.kinds.join(', ')}: ${actions.rules}`],
    ...(usesHooks ? listHookRows(clients) : []),
    ...(status.notCovered ?? []).map(({ detail, todo }, index): Row => [
      index === 0 ? 'not covered' : '',
      `${detail}; ${todo}`,
    ]),
    ...listProblems('outdated', true),
    ...listProblems('not governed', false),
    ...(problems.length === 0 ? [] : listRows('problem', problems, 'mandate rules')),
    ['problem', hostsAgents ? describeInvalidFile(status.rules) : undefined],
    ...outages.map(({ detail, todo }): Row => ['problem', `${detail.replace(/\.$/, '')}; ${todo}`]),
    ['error', showsLocal ? error : undefined],
  ];
  return formatFields(rows.map(([label, text]) => [label, text && escapeControls(text)]));
}

/** Settings only show that a hook is installed. To see whether it runs, `doctor` has to start the client. */
function listHookRows(clients: ShownStatus['clients']): readonly Row[] {
  const hooked = clients.filter(({ hasHook }) => hasHook).map(({ client }) => client);
  if (hooked.length === 0) return [['hooks', 'none active. If you use a coding agent here, run: mandate init']];
  const names = hooked.map((client) => displayNameOfCodingAgent(client)).join(', ');
  return [
    ['hooks', `installed for ${names}. Check that they run with: mandate doctor`],
    ['', hooked.includes('codex') ? "Codex ignores your rules unless you've trusted the hook in Codex." : undefined],
  ];
}

function describeInvalidFile({ file, faults }: ShownStatus['rules']): string | undefined {
  if (faults === undefined) return undefined;
  return `${file} is invalid, so your new rules don't apply. See the errors with: mandate rules`;
}

function listActivityRows(status: ShownStatus, names: CallNames): readonly Row[] {
  const { server, requests, sessions, runs, pauses, unknowns, unusedApprovals } = status;
  const isStopped = server === 'stopped';
  const standings = runs.map((run) => ({ name: `run ${run.runId} of ${run.pipeline}`, ...getRunStanding(run) }));
  const running = standings.filter(({ kind }) => kind === 'running').map(({ name }) => name);
  const waiting = standings
    .filter(({ kind }) => kind !== 'running')
    .map(({ name, label, reason = label }) => `${name}: ${reason}`);
  const working = [
    ...sessions.map(
      ({ sessionId, folder, lastCallAt }) =>
        `${formatShortSessionId(sessionId)}${folder && ` in ${folder}`}, last call ${formatAge(lastCallAt)} ago`,
    ),
    ...(isStopped ? [] : running),
  ];
  const paused = pauses.map((pause) => `${describePausedScope(pause)}, by ${pause.by}: ${pause.resume}`);
  const stop = findStopStanding(pauses);
  return [
    ['global stop', stop && describeStopStanding(stop)],
    ...listRows(
      'your inbox',
      requests.map((row) => describeRequest(row, names)),
      'mandate inbox --mine',
    ),
    ...listUndecidableRows(status.undecidable ?? [], names),
    ['unknown outcomes', unknowns === 0 ? undefined : `${unknowns} to check: mandate inbox --unknown`],
    ...listUnusedRows(unusedApprovals, names),
    // A stopped Mandate may miss the end of a session, so it cannot know who still works.
    ...listRows(
      isStopped && working.length > 0 ? 'last seen' : 'working',
      working,
      'mandate runs, mandate runs --sessions',
    ),
    ...(isStopped && running.length > 0 ? listRows('waiting for Mandate', running, 'mandate runs') : []),
    ...(waiting.length > 0 ? listRows('waiting', waiting, 'mandate runs') : []),
    ...listRows('paused', paused, 'mandate paused'),
  ];
}

function listUndecidableRows(requests: readonly UndecidableRequest[], names: CallNames): readonly Row[] {
  if (requests.length === 0) return [];
  const lines = requests.map(
    ({ requestId, title, cause }) => `${names.get(requestId) ?? title} (${shortenId(requestId)}): ${cause}`,
  );
  return listRows('too few approvers', lines, 'mandate inbox');
}

function listUnusedRows({ count, oldest }: UnusedApprovals, names: CallNames): readonly Row[] {
  if (count === 0) return [];
  const shown = oldest.slice(0, MAX_LINES);
  const lines = shown.flatMap((each) => [
    `${names.get(each.actionId) ?? each.title}: mandate show ${shortenId(each.actionId)}`,
    `  ${each.agent}, ${formatAge(each.since)}: ${explainUnused(each)}`,
  ]);
  return [
    ['unused approvals', `${countText(count, 'approved call')} did not run. ${UNUSED_REMEDY}`],
    ...lines.map((line): Row => ['', line]),
    ['', count > shown.length ? `${count - shown.length} more` : undefined],
  ];
}

function describeRequest(
  { requestId, title, summary = title, repository, waitsUntil }: InboxRow,
  names: CallNames,
): string {
  const notes = [repository, waitsUntil && formatTimeLeft(waitsUntil)].filter((note) => note !== undefined);
  return `${names.get(requestId) ?? summary}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}: mandate inbox ${shortenId(requestId)}`;
}

function listRows(label: string, lines: readonly string[], command: string): readonly Row[] {
  const more = lines.length > MAX_LINES ? [`${lines.length - MAX_LINES} more: ${command}`] : [];
  const shown = lines.length === 0 ? ['nothing'] : [...lines.slice(0, MAX_LINES), ...more];
  return shown.map((line, index) => [index === 0 ? label : '', line]);
}

function describeRules({ file, goneFile, isShadow, faults, isKept }: ShownStatus['rules'], hasTeam: boolean): string {
  if (goneFile !== undefined)
    return `${file === undefined || file === goneFile ? 'built-in' : file}, plus the last deny and ask rules from ${goneFile}`;
  if (file === undefined) return 'built-in. Create a rules file with: mandate init';
  if (faults !== undefined) return isKept ? `the last valid version of ${file}` : 'built-in';
  if (!isShadow) return file;
  return `${file}, in shadow mode: ${hasTeam ? "only the team's rules are enforced" : "coding agents' calls are only recorded"}`;
}
