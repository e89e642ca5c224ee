import type { Command } from 'commander';
import { newId } from '../../lib/new-id.ts';
import type { GrantRequest } from '../../client.ts';
import { MandateError } from '../../client/error.ts';
import { readConfig } from '../../config/config.ts';
import { BuiltInKind } from '../../contract/dispatch/kinds.ts';
import type { StandingApproval } from '../../contract/standing-approval.ts';
import { MAX_STANDING_DAYS } from '../../policy/standing-approval/admission.ts';
import { standingApprovalText } from '../../policy/standing-approval/coverage.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { EXIT, usageError } from '../errors.ts';
import { resolveId } from '../ids.ts';
import { printAnswer, formatFields } from '../output.ts';
import { withMandate } from '../access/connect.ts';
import { parseDurationOption } from '../duration-option.ts';
import { formatMoment } from '../times.ts';
import { resolveRequester } from '../access/requester.ts';
import { parseStandingApproval, parsePositiveInteger, type StandingApprovalOptions } from './grant-options.ts';

interface ApproverOptions {
  readonly approver?: readonly string[];
  readonly quorum?: string;
  readonly timeout?: string;
  readonly escalate?: readonly string[];
}

interface AskOptions extends StandingApprovalOptions, ApproverOptions {
  readonly as?: string;
  readonly wait?: boolean;
  readonly json?: boolean;
}

export function defineGrant(command: Command): void {
  command
    .description('request a standing approval')
    .requiredOption(
      '--kind <kinds...>',
      `allow these action kinds: ${BuiltInKind.options.join(', ')}, or configured kinds; * allows all reversible kinds`,
    )
    .requiredOption(
      '--target <patterns...>',
      'allow targets that match one of these patterns, as field=pattern[,field=pattern]',
    )
    .requiredOption('--agent <ids...>', 'allow actions by the agents with these IDs')
    .option('--run <id>', 'allow only actions in this run (default: all runs)')
    .requiredOption('--max-uses <n>', 'allow at most this many actions')
    .requiredOption(
      '--expires <when>',
      `expire the approval after a duration such as 12h or 7d, or at an ISO 8601 time; at most ${MAX_STANDING_DAYS} days ahead`,
    )
    .requiredOption('--reason <text>', 'show this purpose to the approvers')
    .option(
      '--max-amount <limits...>',
      'limit amounts in the payload by JSON Pointer, such as /amount=100.00 (default: unlimited)',
    )
    .option(
      '--approver <who...>',
      'ask these people or groups for approval, as PERSON or group:NAME (default: as in the configuration file)',
    )
    .option('--quorum <n>', 'require this many approvals (default: 1)')
    .option('--timeout <duration>', 'give approvers this long to decide, such as 90min or 12h (default: 1d)')
    .option(
      '--escalate <levels...>',
      'add more approvers after a delay, for example 30min=group:directors (default: none)',
    )
    .option(
      '--as <user>',
      'request as this user if MANDATE_TOKEN is not set; this user cannot approve (default: your login name)',
    )
    .option('--wait', 'wait for the decision')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      `
Example:
  mandate standing grant --kind github_comment --target 'repo=acme/*' \\
    --agent packer --max-uses 20 --expires 7d --reason "beta release notes" \\
    --approver ana --approver group:owners --quorum 2

In patterns, * matches text without / ? # @ : \\ and white space, and ** at the end matches everything.

Exit codes: 0 requested (with --wait: granted), 3 refused (with --wait: not granted)`,
    )
    .action(askForStandingApproval);
}

async function askForStandingApproval(options: AskOptions): Promise<void> {
  const requester = await resolveRequester(options.as);
  const approval = parseApprovalOptions(options);
  const id = newId();
  const whole = options.run === undefined ? {} : { run: await resolveId(options.run, 'run', 'change') };
  const wanted: StandingApproval = { id, ...parseStandingApproval({ ...options, ...whole }, Date.now()) };
  await withMandate(async (mandate) => {
    const started = await mandate.grant({ mandate: wanted, requester, approval });
    if (options.wait === true) return printRequestState(options, wanted, await started.result());
    const state = await started.fetchOutcome().catch((error: unknown) => {
      if (error instanceof MandateError && error.type === 'NoWorker') return stateWithoutWorker(id);
      throw error;
    });
    return printRequestState(options, wanted, state);
  });
}

/** Returns the state before a worker has opened the request, whose id is that of the standing approval. */
function stateWithoutWorker(id: string): StandingRequestState {
  return {
    mandateId: id,
    requestId: id,
    status: 'pending',
    error: 'no worker has opened the request yet; start a worker with: mandate worker',
  };
}

type StandingRequestState = { readonly mandateId: string; readonly status: string; readonly requestId?: string } & {
  readonly grantedBy?: readonly string[];
  readonly error?: string;
};

function printRequestState(
  { json = false }: AskOptions,
  standingApproval: StandingApproval,
  outcome: StandingRequestState,
): void {
  const { mandateId, status, requestId, grantedBy, error } = outcome;
  printAnswer(
    json,
    {
      ...outcome,
      scope: standingApproval.scope,
      maxUses: standingApproval.maxUses,
      expiresAt: standingApproval.expiresAt,
    },
    () =>
      formatFields([
        ['id', mandateId],
        ['allows', escapeControls(standingApprovalText(standingApproval))],
        ['uses', String(standingApproval.maxUses)],
        ['expires', formatMoment(standingApproval.expiresAt)],
        ['status', escapeControls(error === undefined ? status : `${status}: ${error}`)],
        ['granted by', grantedBy && escapeControls(grantedBy.join(', '))],
        ['decide with', status === 'pending' && requestId !== undefined ? `mandate approve ${requestId}` : undefined],
      ]),
  );
  process.exitCode = status === 'pending' || status === 'granted' ? EXIT.ok : EXIT.denied;
}

/** Returns the approvers from the command line or the configuration file. */
export function parseApprovalOptions({
  approver = [],
  quorum,
  timeout,
  escalate = [],
}: ApproverOptions): GrantRequest['approval'] {
  const rule = {
    ...(quorum !== undefined && { rule: { quorum: parsePositiveInteger('quorum', quorum) } }),
    ...(timeout !== undefined && { timeoutSeconds: parseDurationOption('timeout', timeout) }),
    ...(escalate.length > 0 && { escalation: parseEscalation(escalate) }),
  };
  if (approver.length > 0) return { approvers: approver.map(parseApprover), ...rule };
  const configured = readConfig(process.env).standingApprovers;
  if (configured === undefined) {
    throw usageError(
      '--approver is missing. Use --approver PERSON or --approver group:NAME, or set approvals.mandates in the configuration file.',
      { field: 'approver' },
    );
  }
  return { ...configured, ...rule };
}

/** Returns the levels sorted by delay. Combines those with the same delay. */
function parseEscalation(levels: readonly string[]): NonNullable<GrantRequest['approval']['escalation']> {
  const byDelay = new Map<number, GrantRequest['approval']['approvers']>();
  for (const text of levels) {
    const [, delay = '', who = ''] = /^([^=]*)=(.+)$/.exec(text) ?? [];
    if (who === '') {
      const message = `--escalate ${quoteInvalidValue(text)} is invalid: use DELAY=PERSON or DELAY=group:NAME, such as 30min=group:directors.`;
      throw usageError(message, { field: 'escalate', given: text });
    }
    const seconds = parseDurationOption('escalate', delay);
    byDelay.set(seconds, [...(byDelay.get(seconds) ?? []), parseApprover(who)]);
  }
  const sorted = [...byDelay].sort(([a], [b]) => a - b);
  // Delays of levels count from the previous level.
  return sorted.map(([seconds, to], index) => ({ afterSeconds: seconds - (sorted[index - 1]?.[0] ?? 0), to }));
}

function parseApprover(text: string): GrantRequest['approval']['approvers'][number] {
  return text.startsWith('group:') ? { group: text.slice('group:'.length) } : { id: text };
}
