import { salvageFields, type IncomingDecision } from '../../contract/approval/decision.ts';
import { KnownId } from '../../contract/approval/principal.ts';
import { resemblesRejection } from '../../contract/approval/signal-names.ts';
import type { ApprovalTerms } from '../../contract/approval/terms.ts';
import { listArguments } from '../../contract/message-arguments.ts';
import {
  isUnreadable,
  isWellFormedApproval,
  listSignedReadings,
  type SentSignal,
} from '../../policy/approval/objecting-signal.ts';
import { ANY_APPROVER } from '../../policy/approval/objection.ts';
import { listLevels } from '../../policy/approval/rights.ts';
import { listPossibleApprovals } from '../../policy/run/approvals.ts';
import type { Store } from '../../store/open.ts';
import { hasFields } from '../../values/omit-null-fields.ts';
import { listStrings } from '../../values/list-strings.ts';
import { findSignedRequest } from './signed-request.ts';
import { verifyOneDecision, type VerifyDeps } from './verify-decision.ts';

// Each costs a query. The approvers that the run or the request lists are found among any number of texts.
const MAX_LOOKED_UP = 10;

type ObjectorDeps = VerifyDeps & { readonly store: Pick<Store, 'runs'> };

/** When and where a signal was received. */
interface Receipt {
  readonly arrivedAtMs: number;
  /** The requests for which a proof in the signal may have been made. */
  readonly requestIds: readonly string[];
  readonly run: string | undefined;
  /** Set if the signal was sent to a request. */
  readonly terms?: ApprovalTerms | undefined;
}

/**
 * Returns the people for whom a refused signal is an objection: its signer, or in a trusted namespace those whom it
 * names. A well-formed approval is none, unless it was signed as a rejection.
 */
export async function findObjectors(signal: SentSignal, receipt: Receipt, deps: ObjectorDeps): Promise<string[]> {
  const [first] = listArguments(signal.payload);
  const { by, proof, requestId } = salvageFields(first);
  if (proof !== undefined) {
    const requestIds = requestId === undefined ? receipt.requestIds : [requestId, ...receipt.requestIds];
    const signer = await findSigner(signal, { ...receipt, requestIds }, deps);
    if (signer !== undefined) return [signer];
  }
  if (!deps.trustNamespace || isWellFormedApproval(signal)) return [];
  const isRejection = resemblesRejection(signal.name);
  const isAnonymous = by === undefined && proof === undefined;
  if (isUnreadable(first) || (isRejection && isAnonymous)) return [ANY_APPROVER];

  // Objections are kept for good, so a text outside of `by` is saved only if it is a known person's id.
  const author = by !== undefined && (isRejection || hasFields(first)) ? [by] : [];
  const named = new Set([...author, ...(await findNamedPeople(signal.payload, receipt, deps))]);
  const verified = await Promise.all(
    [...named].map((id) => verifyAuthor({ by: id, verdict: 'reject' }, '', receipt, deps)),
  );
  return verified.filter((id) => id !== undefined);
}

async function findSigner(signal: SentSignal, receipt: Receipt, deps: ObjectorDeps): Promise<string | undefined> {
  for (const decision of listSignedReadings(signal)) {
    const requestId = await findSignedRequest(decision, receipt.requestIds, deps.store);
    if (requestId !== undefined) return verifyAuthor(decision, requestId, receipt, deps);
  }
  return undefined;
}

async function verifyAuthor(
  decision: IncomingDecision,
  requestId: string,
  { arrivedAtMs }: Receipt,
  deps: VerifyDeps,
): Promise<string | undefined> {
  const times = { createdAt: new Date(0).toISOString(), arrivedAt: new Date(arrivedAtMs).toISOString() };
  const author = await verifyOneDecision({ requestId, ...times, decision }, deps);
  return author.ok ? author.by : undefined;
}

/** Returns the texts in a payload that are ids of approvers or of registered people. */
async function findNamedPeople(payload: unknown, receipt: Receipt, { store }: ObjectorDeps): Promise<string[]> {
  // A malformed payload may name its sender in any field.
  const texts = [...new Set(listStrings(payload))].filter((text) => KnownId.safeParse(text).success);
  if (texts.length === 0) return [];
  const approvers = await listApproverIds(receipt, store);
  const registered = await Promise.all(texts.slice(0, MAX_LOOKED_UP).map((text) => store.principals.get(text)));
  return texts.filter((text, index) => approvers.has(text) || registered[index] !== undefined);
}

/** Returns the approvers of the request, and those whom the run's pipeline may ask later. */
async function listApproverIds({ run: runId, terms }: Receipt, { runs }: Pick<Store, 'runs'>): Promise<Set<string>> {
  const ids = new Set(terms === undefined ? [] : listLevels(terms).flatMap((level) => level.map(({ id }) => id)));
  const run = runId === undefined ? undefined : await runs.get(runId);
  if (run === undefined || run.endedAt !== undefined) return ids;
  const { pipeline, inputs, requester } = run.request;
  const approvals = listPossibleApprovals(pipeline, { inputs, variables: run.variables }, { id: run.runId, requester });
  const asked = approvals.flatMap(({ approvers, escalation }) => [...approvers, ...escalation.flatMap(({ to }) => to)]);
  for (const approver of asked) if ('id' in approver) ids.add(approver.id);
  return ids;
}
