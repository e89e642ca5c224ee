import { escapeControls } from '../../values/plain-text.ts';
import { NO_REASON, type Pause } from '../../policy/pause.ts';
import { invalidOption } from '../errors.ts';
import { formatLocalTime } from '../times.ts';

/** Returns operator, time and reason: `by ada since Jan 31, 2026, 12:00:00 PM: the registry is down`. */
export function pauseText({ by, reason, since }: Pause): string {
  return `by ${escapeControls(by)} since ${formatLocalTime(since)}: ${escapeControls(reason)}`;
}

/** Returns the same with the command to resume. */
export function pauseTextWithResumeCommand(stop: Pause & { readonly resume: string }): string {
  return `${pauseText(stop)}; resume with: ${stop.resume}`;
}

/** Returns a reason for tables and messages, which must be one line. */
export function parseReason(text: string | undefined): string {
  const reason = (text ?? NO_REASON).trim();
  if (reason === '' || reason.length > 500 || /\p{Cc}/u.test(reason))
    throw invalidOption('reason', text ?? '', 'use one line of 1 to 500 characters');
  return reason;
}
