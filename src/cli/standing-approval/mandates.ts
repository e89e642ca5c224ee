import type { Command } from 'commander';
import type {
  StandingRequestStatus,
  StandingApprovalRecord,
  WithdrawalOutcome,
} from '../../contract/standing-approval.ts';
import { withdrawStandingApproval } from '../../activities/withdraw-standing-approval.ts';
import type { Config } from '../../config/config.ts';
import { standingApprovalText } from '../../policy/standing-approval/coverage.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { permissionNeededToWithdraw } from '../../policy/roles.ts';
import { parseReason } from '../dispatch/pause-text.ts';
import { findApiCaller } from '../access/api.ts';
import { requireOperator } from '../access/operator.ts';
import { withReader } from '../access/reader.ts';
import { CommandError, EXIT, usageError } from '../errors.ts';
import { printAnswer, formatTable } from '../output.ts';
import { withMandate } from '../access/connect.ts';
import { formatMoment, formatLocalTime, toTimeCell } from '../times.ts';
import { describeStore, readConfigToStop } from '../access/stop-config.ts';
import { withStore } from '../access/store.ts';
import { createAsOption } from '../access/current-user.ts';
import { resolveId } from '../ids.ts';
import type { OrderOptions } from '../order.ts';

type StandingApprovalState = 'live' | 'used_up' | 'expired' | 'withdrawn';

export function defineList(command: Command): void {
  command
    .description('list standing approvals')
    .option('--all', 'include used, expired and withdrawn standing approvals')
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExamples:\n  mandate standing\n  mandate standing --all --json')
    .action(printStandingApprovals);
}

export function defineWithdraw(command: Command): void {
  command
    .description('revoke a standing approval immediately')
    .argument('<approval>', 'ID of the standing approval or its request, from: mandate standing')
    .option('--reason <text>', 'record this reason in the ledger (required)')
    .addOption(createAsOption())
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate standing withdraw Q-zCyviofqJKaZ_DDCSiutsH --reason "the campaign is over"\n\n' +
        'Exit codes: 0 withdrawn, 1 the request for the approval is still open because no worker responded, 3 already withdrawn or never granted',
    )
    .action(runWithdrawal);
}

/** Cancels the request for a standing approval. Returns undefined if there is none. */
async function tryCancelRequest(mandateId: string, config: Config): Promise<StandingRequestStatus | undefined> {
  try {
    return await withMandate(
      async (_mandate, environment) => {
        if (environment.source === 'api') return undefined;
        const { cancelStandingRequest } = await import('../../client/standing-approval.ts');
        return cancelStandingRequest(environment.client, mandateId);
      },
      undefined,
      config,
    );
  } catch (error) {
    if (error instanceof CommandError && error.type === 'NothingHere') return undefined;
    throw error;
  }
}

async function printStandingApprovals({ all = false, json = false }: { all?: boolean; json?: boolean }): Promise<void> {
  const now = new Date().toISOString();
  const found = await withReader((reader) => reader.standingApprovals({ all }), { prefersStore: true });
  const mandates = found.map((each) => ({ ...each, state: getApprovalState(each, now) }));
  printAnswer(json, mandates, () =>
    formatTable(
      ['id', 'allows', 'uses', 'expires', 'granted by', 'state'],
      mandates.map((standingApproval) => [
        standingApproval.id,
        standingApprovalText(standingApproval),
        `${standingApproval.uses} of ${standingApproval.maxUses}`,
        { ...toTimeCell(standingApproval.expiresAt), text: formatMoment(standingApproval.expiresAt) },
        standingApproval.grantedBy.join(', '),
        approvalStateText(standingApproval, standingApproval.state),
      ]),
      all
        ? 'No standing approvals. See how to request a standing approval: mandate standing grant --help'
        : 'No active standing approvals. List used, expired and withdrawn approvals with: mandate standing --all',
    ),
  );
}

async function runWithdrawal(given: string, { reason: why, as, json = false }: OrderOptions): Promise<void> {
  if (why === undefined)
    throw usageError('--reason is missing. Give a reason for the audit log, such as: --reason "the campaign is over"', {
      field: 'reason',
    });
  const reason = parseReason(why);
  const config = await readConfigToStop(describeStore);
  const id = await resolveId(given, ['standingApproval', 'request'], 'change', config);
  const callApi = await findApiCaller(config);
  const ended =
    callApi === undefined
      ? await withStore(async (store) => {
          const granted = await store.standingApprovals.get(id);
          const by = await requireOperator(as, 'withdraw', store, config, (person) =>
            permissionNeededToWithdraw(person, granted),
          );
          const withdrawal = { id, by, reason, time: new Date().toISOString() };
          return withdrawStandingApproval(withdrawal, store, (mandateId) => tryCancelRequest(mandateId, config));
        }, config)
      : await callApi('withdraw', { mandateId: id }, { reason });
  if (ended === undefined) throw unknownApprovalError(id);
  printWithdrawal(id, ended, json);
}

function printWithdrawal(id: string, ended: WithdrawalOutcome, json: boolean): void {
  const { outcome } = ended;
  const [exitCode, text] = describeWithdrawalOutcome(id, ended);
  printAnswer(json, 'mandate' in ended ? { outcome, ...ended.mandate } : { ...ended, id }, () => text);
  process.exitCode = exitCode;
}

function describeWithdrawalOutcome(id: string, ended: WithdrawalOutcome): [exitCode: number, text: string] {
  switch (ended.outcome) {
    case 'withdrawn': {
      const { uses, maxUses } = ended.mandate;
      return [EXIT.ok, `Standing approval ${id} is withdrawn, after ${uses} of at most ${maxUses} actions.`];
    }
    case 'already_withdrawn':
      return [EXIT.denied, `Standing approval ${id} was already ${approvalStateText(ended.mandate, 'withdrawn')}.`];
    case 'taken_back':
      return [EXIT.ok, `The request for standing approval ${id} is cancelled.`];
    case 'not_granted':
      return [EXIT.denied, `Standing approval ${id} was not granted: its request's status is ${ended.status}.`];
    case 'asked':
      return [
        EXIT.failed,
        `The request for standing approval ${id} is still open, because no worker answered. Start a worker with "mandate worker", then run this command again.`,
      ];
  }
}

function unknownApprovalError(id: string): CommandError {
  return new CommandError(
    'UnknownMandate',
    `Standing approval ${quoteInvalidValue(id)} not found. List all with: mandate standing --all`,
    {
      field: 'mandate',
      given: id,
      hint: 'To withdraw a standing approval that is not granted yet, set TEMPORAL_ADDRESS, or start a Temporal server with: mandate dev',
    },
  );
}

function getApprovalState(
  { withdrawnAt, expiresAt, uses, maxUses }: StandingApprovalRecord,
  now: string,
): StandingApprovalState {
  if (withdrawnAt !== null) return 'withdrawn';
  if (expiresAt <= now) return 'expired';
  return uses >= maxUses ? 'used_up' : 'live';
}

function approvalStateText(
  { withdrawnAt, withdrawnBy, withdrawnBecause }: StandingApprovalRecord,
  state: StandingApprovalState,
): string {
  if (state !== 'withdrawn' || withdrawnAt === null) return state.replace('_', ' ');
  return `withdrawn by ${escapeControls(withdrawnBy ?? '')} at ${formatLocalTime(withdrawnAt)}: ${escapeControls(withdrawnBecause ?? '')}`;
}
