import type { Authorship, Context } from '../../../judge/context.ts';
import { isBelow } from '../detect/place.ts';
import { createStatusQuery, parseStatus, STATES, type StatusEntry } from '../git/status.ts';
import type { HookCall } from '../hook/message.ts';
import type { JudgedCommand } from '../judge.ts';
import { MAX_GIT_MS } from '../local-context.ts';
import { isGeneratedFile } from '../loss/generated.ts';
import { listWorkFiles } from '../loss/lost-files.ts';
import { isMcpTool, isShellTool } from '../../../judge/tool-names.ts';
import type { Judgement } from '../rule-set.ts';
import { getProgramName } from '../../../judge/shell/arguments.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import { runWithin } from '../time-limit.ts';
import { judgeToolCall } from '../tools.ts';
import { Authors } from './authors.ts';
import { listMovedWork, listUnstashedWork, type RunGit } from './carried-work.ts';
import { computeChecksum, predictText } from './checksum.ts';
import { appendEntry, appendQuestion, getLogPath, openLog, readOtherLogs } from './turn-log.ts';
import type { CallEntry, Edit } from './turns.ts';

/** For a call without a session, all that exists is a person's work. */
export const STARTS_NOW: Authorship = { findAuthor: () => 'person' };

const SUBAGENT_TOOLS = /^(?:task|agent|(?:run_?|spawn_)?subagent|(?:spawn|invoke)_agent)$/i;
const QUESTION_TOOLS = /^(?:ask_?(?:user_?)?question|ask_user|question|request_user_input|exit_?plan_?mode)$/i;
// After these commands, a file that was clean before the call may have a person's work.
const BRINGS_WORK = /^(?:patch|git\b.* (?:pop|apply|reset|mv))(?: |$)/;
// Most commands name neither a file to change nor another folder, and are not worth a second reading.
const NAMES_PLACES =
  /(?<!2)>(?!&| ?\/dev\/null)|\b(?:cd|pushd|sed|perl|tee|sponge|truncate|dd|cp|mv|ln|stash|workdir|cwd)\b|-(?:content|file|item|location)\b/i;
// The limits for one call. A file beyond them only counts as not edited by the agent.
const MAX_READING_MS = 100;
const MAX_EDITS = 100;
const MAX_ROOTS = 4;

/** A file that a call is about to change. */
interface Target {
  readonly path: string;
  readonly root: string | undefined;
  /** Whether it gets the content of another file, which may be a person's only copy. */
  readonly isMove: boolean;
}

/**
 * Adds a call to the log of its session, and returns what the log says about files. The first call of a turn also notes
 * which files have people's work, because a change by the agent makes such a file look like its own.
 */
export async function logCall(
  call: HookCall,
  context: Context,
  hookFolder: string,
  runGit: RunGit,
): Promise<Authorship> {
  if (call.session === '') return STARTS_NOW;
  try {
    return await appendCall(call, context, getLogPath(hookFolder, call.session), runGit);
  } catch {
    // A full disk must not stop the agent.
    return STARTS_NOW;
  }
}

/** Ends the turn if a call waits for a person, so that what she writes in the meantime stays hers. */
export function logWait(call: HookCall, { verdict, budget }: Judgement, hookFolder: string): void {
  // Within its budget, a call runs without people.
  const waits = QUESTION_TOOLS.test(call.tool) || (verdict === 'ask' && budget === undefined);
  if (!waits || call.session === '') return;
  try {
    appendQuestion(getLogPath(hookFolder, call.session));
  } catch {
    // A full disk must not stop the agent.
  }
}

async function appendCall(call: HookCall, context: Context, log: string, runGit: RunGit): Promise<Authorship> {
  const { entries, nowMs: atMs } = openLog(log);
  const { subagent } = call;
  const turn = subagent === undefined ? call.turn : undefined;
  const entry: CallEntry = { kind: 'call', atMs, turn, subagent };
  const authors = new Authors([...entries, entry], (sinceMs) => readOtherLogs(log, sinceMs));
  const commands = listCommands(call, context);
  const roots = listRoots(commands, context).filter((root) => !authors.hasSearched(root));
  const noted = new Set<string>();
  const edits: Edit[] = [];

  for (const root of roots) {
    const status = await readWholeStatus(root, runGit);
    for (const { path, state } of listWorkFiles(status, root, context))
      if (authors.needsNote(path, state === 'changed', context)) noted.add(path);
  }

  const targets = listTargets(commands, context);
  const unclear = targets.filter(
    ({ path }) => context.readTimes?.(path) !== undefined && !authors.hasOnlyOwnEdits(path, context),
  );
  const bringsWork = commands.some(({ words }) => BRINGS_WORK.test(words.slice(0, 6).join(' ')));
  const states = await readStates(unclear, runGit);
  for (const { path, isMove } of targets) {
    const state = states.get(path);
    if (state !== undefined && authors.needsNote(path, !STATES.ignored.test(state), context)) noted.add(path);
    if (isMove || bringsWork) continue;
    const text = isShellTool(call.tool) ? undefined : predictText(call, () => context.readFile?.(path));
    edits.push({ path, wasClean: state === undefined, checksum: text === undefined ? text : computeChecksum(text) });
  }

  const known = commands.length === 0 ? [] : authors.listNotedFiles();
  for (const command of commands) {
    for (const path of listMovedWork(command, [...known, ...noted], context)) noted.add(path);
    for (const path of await listUnstashedWork(command, authors, context, runGit)) noted.add(path);
  }

  if (noted.size > 0) appendEntry(log, { kind: 'note', atMs, paths: [...noted] });
  appendEntry(log, {
    ...entry,
    ...(SUBAGENT_TOOLS.test(call.tool) && { startsSubagent: true }),
    ...(edits.length > 0 && { edits }),
    ...(roots.length > 0 && { roots }),
  });
  return authors;
}

/** Reads only the call's own text, without git and without the scripts that it runs. */
function listCommands(call: HookCall, context: Context): readonly JudgedCommand[] {
  if (isMcpTool(call.tool)) return [];
  if (isShellTool(call.tool) && !NAMES_PLACES.test(Object.entries(call.input).join(' '))) return [];
  const { askGit: _askGit, readFile: _readFile, session: _session, ...rest } = context;
  return runWithin(MAX_READING_MS, () => judgeToolCall(call, rest)) ?? [];
}

/** Returns the checkouts in which a call acts. A session may have started above them. */
function listRoots(commands: readonly JudgedCommand[], context: Context): readonly string[] {
  const { project, folder = project, home, findRepository, resolveLinks = (path) => path } = context;
  const folders = new Set([project, folder, ...commands.flatMap(({ site }) => site?.folders ?? [])]);
  const roots = [...folders].flatMap((each) => findRepository?.(resolveLinks(each))?.root ?? []);
  return [...new Set(roots)].filter((root) => root !== home).slice(0, MAX_ROOTS);
}

function listTargets(commands: readonly JudgedCommand[], context: Context): readonly Target[] {
  const { exists, findRepository, resolveLinks = (path) => path } = context;
  const changes = commands.flatMap(({ words, changes: own = [] }) => {
    const isMove = /^(?:mv|ln)$/.test(getProgramName(words[0] ?? ''));
    return own.flatMap(({ path, how }) => (how === 'delete' || hasPlaceholder(path) ? [] : [{ path, isMove }]));
  });
  const moved = changes.filter(({ isMove }) => isMove).slice(0, MAX_EDITS);
  return changes.slice(0, MAX_EDITS).flatMap(({ path: given }) => {
    const isMove = moved.some((each) => isBelow(given, each.path));
    const path = resolveLinks(given);
    const root = findRepository?.(path)?.root;
    const base = root ?? resolveLinks(context.project);
    return isBelow(path, base) && !isGeneratedFile(path, base) && exists?.(`${path}/`) !== true
      ? [{ path, root, isMove }]
      : [];
  });
}

/** The ignored files of a large build can exceed the limit for git's output. Git is then asked again without them. */
async function readWholeStatus(root: string, runGit: RunGit): Promise<readonly StatusEntry[]> {
  const startMs = Date.now();
  const text = await runGit(root, createStatusQuery([], '--ignored=matching'));
  const hasTimedOut = Date.now() - startMs >= MAX_GIT_MS;
  if (text !== undefined || hasTimedOut) return parseStatus(text ?? '');
  return parseStatus((await runGit(root, createStatusQuery([]))) ?? '');
}

/** Returns the two letters of `git status` for each file that is not clean. Without an answer of git, it counts as new. */
async function readStates(targets: readonly Target[], runGit: RunGit): Promise<ReadonlyMap<string, string>> {
  const states = new Map<string, string>();
  for (const root of new Set(targets.map((target) => target.root))) {
    const paths = targets.filter((target) => target.root === root).map(({ path }) => path);
    const pathspecs = paths.map((path) => `:(literal)${path.slice((root ?? '').length + 1)}`);
    const text = root && (await runGit(root, createStatusQuery(pathspecs, '--ignored=matching')));
    const status = text === undefined ? undefined : parseStatus(text);
    for (const path of paths) {
      const isAbout = ({ name }: StatusEntry): boolean => isBelow(path, `${root}/${name.replace(/\/$/, '')}`);
      const state = status === undefined ? '??' : status.find(isAbout)?.state;
      if (state !== undefined) states.set(path, state);
    }
  }
  return states;
}
