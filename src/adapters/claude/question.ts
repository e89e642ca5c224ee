import { readLines } from '../../files/read-file.ts';

/** What Claude Code says about a call, besides its tool and arguments. */
export interface CallDetails {
  readonly callId: string | undefined;
  /** The file in which Claude Code records the session. */
  readonly transcript: string | undefined;
  /** False in the modes in which Claude Code refuses calls without a question. An approval must not overrule those. */
  readonly takesApproval: boolean;
}

interface TranscriptLine {
  readonly toolDenialBeforeRun?: unknown;
  readonly toolCallEnded?: unknown;
  readonly permissionDecision?: { readonly decision?: unknown };
}

export function readCallDetails(message: string): CallDetails {
  const fields = JSON.parse(message.replace(/^\uFEFF/, '')) as Readonly<Record<string, unknown>>;
  const { tool_use_id: id, transcript_path: transcript, permission_mode: mode } = fields;
  return {
    callId: typeof id === 'string' && /^[\w-]{1,100}$/.test(id) ? id : undefined,
    transcript: typeof transcript === 'string' ? transcript : undefined,
    takesApproval: mode !== 'plan' && mode !== 'dontAsk',
  };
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
