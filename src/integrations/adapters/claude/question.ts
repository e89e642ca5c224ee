import { join } from 'node:path';
import { readLines } from '../../../files/read-file.ts';

/** What Claude Code says about a call, besides its tool and arguments. */
export interface CallDetails {
  readonly callId: string | undefined;
  /** The file in which Claude Code records the call: that of the session, or of its subagent. */
  readonly transcript: string | undefined;
  /** False in the modes in which Claude Code refuses calls without a question. An approval must not overrule those. */
  readonly takesApproval: boolean;
}

interface TranscriptLine {
  readonly toolDenialBeforeRun?: unknown;
  readonly toolCallEnded?: unknown;
  readonly permissionDecision?: { readonly decision?: unknown };
}

const ASKING_MODES: readonly string[] = ['default', 'acceptEdits', 'auto', 'bypassPermissions'];

/** Returns undefined for a message without a permission mode. It comes from another program that runs Claude Code's hooks. */
export function readCallDetails(message: string): CallDetails | undefined {
  const fields = JSON.parse(message) as Readonly<Record<string, unknown>>;
  const { tool_use_id: id, transcript_path: transcript, agent_id: subagent, permission_mode: mode } = fields;
  if (typeof mode !== 'string') return undefined;
  return {
    callId: typeof id === 'string' && /^[\w-]{1,100}$/.test(id) ? id : undefined,
    transcript: typeof transcript === 'string' ? locateTranscript(transcript, subagent) : undefined,
    takesApproval: ASKING_MODES.includes(mode),
  };
}

/** The message of a subagent names the transcript of its session, which lacks the subagent's calls. */
function locateTranscript(ofSession: string, subagent: unknown): string {
  if (typeof subagent !== 'string') return ofSession;
  return join(ofSession.replace(/\.jsonl$/, ''), 'subagents', `agent-${subagent}.jsonl`);
}

/** Returns the answer with which Claude Code shows a reason and asks for Yes or No. */
export function formatQuestionAnswer(reason: string): string {
  const hookSpecificOutput = {
    hookEventName: 'PreToolUse',
    permissionDecision: 'ask',
    permissionDecisionReason: reason,
  };
  return JSON.stringify({ hookSpecificOutput });
}

/**
 * Returns whether a call has run, or undefined if the transcript does not say so after the byte `start`. Hooks get no
 * event after No, and none for a command that the person interrupts, so only the transcript tells these two apart.
 */
export function findRunInTranscript(transcript: string, start: number, callId: string): boolean | undefined {
  try {
    for (const text of readLines(transcript, start)) {
      if (!text.includes(`"tool_use_id":"${callId}"`)) continue;
      const { toolDenialBeforeRun, toolCallEnded, permissionDecision } = JSON.parse(text) as TranscriptLine;
      if (toolDenialBeforeRun === true || permissionDecision?.decision === 'reject') return false;
      if (toolCallEnded === 'stopped_during_run' || permissionDecision?.decision === 'accept') return true;
    }
  } catch {
    // The transcript is gone, or its last line is not complete yet.
  }
  return undefined;
}
