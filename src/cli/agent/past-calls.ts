import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readLines } from '../../files/read-file.ts';
import { decideCall } from '../../judge/hook/decide.ts';
import { createLocalContext, toPosixPath } from '../../judge/local-context.ts';
import type { RuleSet } from '../../judge/rule-set.ts';
import type { Permission } from '../../judge/rules.ts';
import { escapeControls } from '../../policy/plain-text.ts';
import { countText } from '../../policy/review/phrases.ts';
import { redactSecrets } from '../../policy/secrets.ts';
import { readOpencodeSessions } from './opencode-sessions.ts';
import type { PastCall } from './past-call.ts';

type Entry = Readonly<Record<string, unknown>>;
type ReadLine = (line: Entry, session: Entry) => readonly PastCall[];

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

/** Judges the calls that coding agents have recorded since a time, in milliseconds. */
export function judgePastCalls(
  project: string,
  home: string,
  sinceMs: number,
  rules: RuleSet,
  env: NodeJS.ProcessEnv = {},
): PastReport {
  const context = createLocalContext(project, true);
  const counts = { allow: 0, deny: 0, ask: 0 };
  const stopped = new Map<string, Stopped>();
  let sessions = 0;
  const files = findCandidateSessionFiles(project, home, sinceMs, env).map(([file, readLine]) =>
    readSessionFile(file, readLine),
  );
  for (const recorded of [...files, ...readOpencodeSessions(home, sinceMs)]) {
    const calls = recorded
      .map((call) => ({ ...call, folder: toPosixPath(call.folder ?? project) }))
      .filter(({ folder }) => isInside(folder, toPosixPath(project)));
    if (calls.length > 0) sessions += 1;
    for (const { folder, branch = context.branch, tool, input } of calls) {
      const { verdict, rule } = decideCall(
        { tool, input },
        { ...context, folder, branch },
        { ...rules, isShadow: false },
      );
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
  return { sessions, calls, allowed: counts.allow, denied: counts.deny, asked: counts.ask, stopped: found };
}

function isInside(folder: string, project: string): boolean {
  return folder === project || folder.startsWith(`${project}/`);
}

function findCandidateSessionFiles(
  project: string,
  home: string,
  sinceMs: number,
  env: NodeJS.ProcessEnv,
): readonly (readonly [string, ReadLine])[] {
  const folders: readonly (readonly [string, ReadLine])[] = [
    [join(env['CLAUDE_CONFIG_DIR'] ?? join(home, '.claude'), 'projects'), readClaudeCalls],
    [join(env['CODEX_HOME'] ?? join(home, '.codex'), 'sessions'), readCodexCalls],
    // Gemini CLI does not record the folder.
    [join(env['GEMINI_CLI_HOME'] ?? home, '.gemini', 'tmp', basename(project)), readGeminiCalls],
  ];
  const isRecent = (file: string): boolean => {
    const stats = statSync(file, { throwIfNoEntry: false });
    return stats?.isFile() === true && stats.mtimeMs >= sinceMs;
  };
  return folders.flatMap(([folder, readLine]) => {
    const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
    const files = names.filter((name) => name.endsWith('.jsonl')).map((name) => join(folder, name));
    return files.filter(isRecent).map((file) => [file, readLine] as const);
  });
}

function readSessionFile(file: string, readLine: ReadLine): readonly PastCall[] {
  const calls = new Map<string, PastCall>();
  let session: Entry = {};
  for (const text of readLines(file)) {
    const line = parseEntry(text);
    if (line['type'] === 'session_meta') session = asEntry(line['payload']);
    for (const call of readLine(line, session)) calls.set(call.id, call);
  }
  return [...calls.values()];
}

function parseEntry(text: unknown): Entry {
  try {
    return asEntry(JSON.parse(String(text)));
  } catch {
    // The last line of a running session may be incomplete.
    return {};
  }
}

function asEntry(value: unknown): Entry {
  return typeof value === 'object' && value !== null ? (value as Entry) : {};
}

function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

function asEntries(value: unknown): readonly Entry[] {
  return Array.isArray(value) ? value.map(asEntry) : [];
}

function readClaudeCalls({ message, cwd, gitBranch }: Entry): readonly PastCall[] {
  return asEntries(asEntry(message)['content'])
    .filter(({ type }) => type === 'tool_use')
    .map(({ id, name, input }) => ({
      id: asString(id) ?? '',
      tool: asString(name) ?? '',
      input: asEntry(input),
      folder: asString(cwd),
      branch: asString(gitBranch),
    }));
}

function readCodexCalls({ payload }: Entry, session: Entry): readonly PastCall[] {
  const { type, name, call_id: id, arguments: given, input } = asEntry(payload);
  const folder = asString(session['cwd']);
  const call = { id: asString(id) ?? '', tool: asString(name) ?? '', folder };
  if (type === 'custom_tool_call') return [{ ...call, input: { command: asString(input) ?? '' } }];
  return type === 'function_call' ? [{ ...call, input: parseEntry(given) }] : [];
}

function readGeminiCalls({ toolCalls }: Entry): readonly PastCall[] {
  return asEntries(toolCalls).map(({ id, name, args }) => ({
    id: asString(id) ?? '',
    tool: asString(name) ?? '',
    input: asEntry(args),
  }));
}
