import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { restriction, type Restriction } from './restriction.ts';

// Commands to bots, which act with their own rights. The commenter may lack these rights. Bots read the raw text:
// commands in code blocks count, and quoted lines do not start with the command.
const COMMANDS: readonly (readonly [NonDelegable, RegExp])[] = [
  [
    'permission_escalation',
    /^\/(?:merge|automerge|auto-merge|squash|rebase-merge|fast-forward|queue|submit|land|ship(?:it)?|lgtm|approve|approved|ok-to-test|allow|grant|sudo|promote|deploy|release|publish|invite|add-(?:user|member|collaborator|reviewer-team)|cherry-?pick|backport-merge|transfer(?:-issue)?)(?![\w/-])(?!\s+cancel\b)/i,
  ],
  ['ruleset_disable', /^\/(?:override|skip|force-merge|bypass)(?![\w/-])/i],
  [
    'permission_escalation',
    /^@(?:dependabot|dependabot-preview|renovate(?:-bot)?)(?:\[bot\])?\s+(?:squash\s+and\s+)?merge\b/i,
  ],
  ['permission_escalation', /^@mergify(?:io)?(?:\[bot\])?\s+(?:merge|queue|refresh-and-merge|squash)\b/i],
  ['permission_escalation', /^(?:@?bors(?:-ng)?(?:\[bot\])?)[:,]?\s+(?:r[+=]|merge|try-merge|delegate[+=]|d[+=])/i],
  [
    'permission_escalation',
    /^@(?:bulldozer|kodiak(?:hq)?|graphite-app|aviator(?:-app)?|trunk-io)(?:\[bot\])?\s+(?:merge|queue|submit)\b/i,
  ],
  ['permission_escalation', /^\/(?:trunk|aviator|graphite|kodiak)\s+(?:merge|queue|submit)\b/i],
];

/** Finds commands in a comment that make a bot merge, approve, grant access or skip a check. */
export function findRestrictedBotCommands(body: string): readonly Restriction[] {
  return body.split(/\r\n|[\n\r\u2028\u2029]/).flatMap((raw) => {
    const line = raw.replaceAll(/\p{Cf}/gu, '').trim();
    return COMMANDS.flatMap(([which, pattern]) => {
      const command = pattern.exec(line)?.[0];
      return command === undefined
        ? []
        : [restriction(which, `the comment gives a bot the command "${command}", and the bot has its own permissions`)];
    });
  });
}
