import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HookAnswer, HookMessageInput } from '../../../contract/agent/team-hook.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { readBatch, removeBatch } from './backlog.ts';
import { readTeamCopy, updateTeamCopy, type CopyInUse } from './copy.ts';
import { changeTeamFolder, TEAM_FOLDER, UPDATE_MARK } from './folder.ts';
import { askTeam, checkTeam, findTeamServer, type TeamFailure, type TeamServer } from './server.ts';

export interface TeamLink {
  readonly team: TeamServer;
  readonly hookFolder: string;
}

export interface TeamExchange {
  readonly answer: HookAnswer | TeamFailure;
  /** The copy with what the answer has changed. */
  readonly after: CopyInUse;
}

/** Calls that need no person wait only this long to learn of a stop, and not at all for a while after that. */
export const QUICK_MS = 3_000;
const SILENT_FILE = 'team-silent';
const SILENT_FOR_MS = 15_000;

/** The argument with which the hook's program only updates the copy. */
export const UPDATE_KIND = 'update';
const UPDATE_SECONDS = 30;
const LOOK_EVERY_MS = 500;
const MAX_UPDATE_ROUNDS = 20;

/** Sends a message with the version of the laptop's rules and its late denials, and saves what comes back. */
export async function exchange(
  { team, hookFolder }: TeamLink,
  before: CopyInUse,
  message: HookMessageInput,
  timeoutMs: number,
): Promise<TeamExchange> {
  const { agent, rules, isMismatched } = before.copy;
  if (isMismatched) {
    // A server without the version check would ask approvers about a call that this hook then refuses.
    const check = await checkTeam(team, timeoutMs);
    if ('failure' in check) return { answer: check, after: updateTeamCopy(hookFolder, team, before, check) };
  }
  // Until the first answer, the denials may be those of another agent or server.
  const batch = agent === '' ? { lines: [], denials: [] } : readBatch(hookFolder);
  const { denials } = batch;
  const sent = { ...message, rulesVersion: rules.version, ...(denials.length > 0 && { denials }) };
  const answer = await askTeam(team, sent, timeoutMs);
  const isRecorded = denials.length === 0 || (!('failure' in answer) && answer.hasRecorded === true);
  if (batch.lines.length > 0 && isRecorded) removeBatch(hookFolder, batch);
  return { answer, after: updateTeamCopy(hookFolder, team, before, answer) };
}

/** Sends a message that the agent can do without. Does not try if the server has just failed to answer in time. */
export async function tell(
  link: TeamLink,
  before: CopyInUse,
  message: HookMessageInput,
  timeoutMs = QUICK_MS,
): Promise<TeamExchange> {
  const silent = join(link.hookFolder, SILENT_FILE);
  const silentAt = statSync(silent, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Math.abs(Date.now() - silentAt) < SILENT_FOR_MS) {
    const answer = {
      failure: 'silent',
      message: `Your team's Mandate at ${link.team.url} is not responding.`,
    } as const;
    return { answer, after: before };
  }
  const exchanged = await exchange(link, before, message, timeoutMs);
  try {
    if ('failure' in exchanged.answer && exchanged.answer.failure === 'silent') writeFileSync(silent, '');
  } catch {
    // A full disk must not stop the agent.
  }
  return exchanged;
}

/** Fetches the current stops and rules, and delivers late denials. Goes on until the server knows the result. */
export async function updateCopy(link: TeamLink): Promise<void> {
  for (let round = 0; round < MAX_UPDATE_ROUNDS; round += 1) {
    const before = readTeamCopy(link.hookFolder, link.team);
    const { answer } = await exchange(link, before, { client: '', session: '' }, QUICK_MS);
    if ('failure' in answer || (answer.copy?.rules === undefined && answer.hasRecorded !== true)) return;
  }
}

/**
 * Starts a process that updates the copy, so that a reading tool waits for no network. Returns whether one is under
 * way, which a full disk prevents.
 */
export function updateInBackground(hookFolder: string, program: string): boolean {
  try {
    if (!claimUpdate(hookFolder)) return true;
    // Loaded on demand, because a hook must start fast.
    const { spawn } = process.getBuiltinModule('node:child_process');
    const options = { cwd: hookFolder, detached: true, stdio: 'ignore', windowsHide: true } as const;
    spawn(process.execPath, [program, '', UPDATE_KIND], options)
      .on('error', () => undefined)
      .unref();
    return true;
  } catch {
    return false;
  }
}

function claimUpdate(hookFolder: string): boolean {
  return changeTeamFolder(hookFolder, (folder) => {
    const mark = join(folder, UPDATE_MARK);
    const now = Math.floor(Date.now() / 1_000);
    const [from = 0, until = 0] = readOptionalText(mark).split(' ').map(Number);
    if (from <= now && now < until) return false;
    writeFileSync(mark, `${now} ${now + UPDATE_SECONDS}\n`);
    return true;
  });
}

/**
 * Updates the copy now, and again when the mark ends. Reading tools start no update in between, so without the second
 * one, the last of them would never get what an operator has applied just before it.
 */
export async function runBackgroundUpdate(hookFolder: string): Promise<void> {
  const endsAt = Date.now() + UPDATE_SECONDS * 1_000;
  const update = async (): Promise<void> => {
    const team = findTeamServer(hookFolder);
    if (team !== undefined) await updateCopy({ team, hookFolder });
  };
  await update();
  // The mark goes when the laptop leaves its team.
  while (Date.now() < endsAt && existsSync(join(hookFolder, TEAM_FOLDER, UPDATE_MARK)))
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
  await update();
}
