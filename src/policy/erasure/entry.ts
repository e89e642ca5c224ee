// Says which fields of a ledger entry are metadata. All others are content, which retention erases, so a new field or
// type of entry needs no change here unless SQL searches it, or something must read it after retention.

import { RESULT_OUTPUT } from '../../contract/agent/workflow-turn.ts';
import type { Json } from '../../contract/json.ts';
import type { LedgerEntryType } from '../../contract/ledger.ts';
import { isRecord } from '../../values/own-value.ts';
import { emptyAction } from './action.ts';

// These names mean the same in all entries. Digests aren't among them, because they would confirm a guess.
const IDS = words(`requestId draftId request decisionId planId approvedIn rejectedIn supersededBy workflowId continues
  stage mandate attestation notificationId token`);
const PEOPLE = words(`by requester principal person founder approvers approvedBy allowedBy grantedBy provenBy
  group groups operators`);
const NAMES = words('kind actionKind tool pipeline folder rule line lines rulesVersion keyId channel via');
const CODES = words(`status outcome verdict event phase source cause code errorCode noteCode endCause default awaits
  askedIn refusal severity`);
const TIMES = words('at createdAt endedAt expiresAt correctedAt madeAt retryAt since until backup');
const COUNTS = words('step round level uses of maxUses timeoutSeconds refusedMessages');
const EVERYWHERE = new Set([...IDS, ...PEOPLE, ...NAMES, ...CODES, ...TIMES, ...COUNTS]);

const BY_TYPE: Partial<Record<LedgerEntryType, readonly string[]>> = {
  'run.started': words('stages pipelineChanges'),
  'run.ended': words('stages warnings'),
  'stage.started': words('name path stages'),
  'stage.ended': words('name path'),
  'plan.accepted': ['actions'],
  'plan.clarified': ['plan'],
  'plan.acknowledged': ['plan'],
  'agent.event': words('usd tokens unpricedTokens calls models reads changed steps readSet'),
  'agent.waits': ['holder'],
  'agent.promoted': words('agent tier'),
  'proposal.judged': words('intervention handler'),
  violation: words('type response'),
  'approval.requested': words('onTimeout reminders priority escalation editable channels'),
  'approval.ended': ['objection'],
  'draft.created': ['declared'],
  'draft.deferred': ['result'],
  'draft.ended': ['result'],
  'call.withdrawn': ['result'],
  'attestation.given': ['scope'],
  'attestation.used': words('scope given'),
  'item.opened': ['item'],
  'item.closed': ['item'],
  'notification.sent': words('class route subject to notConfigured'),
  'notification.failed': words('class route subject to notConfigured'),
  'approval.undelivered': words('delivered required'),
  'route.changed': words('route version channels previous'),
  'executor.missing': ['waiting'],
  'executor.returned': ['count'],
  'gap.opened': ['from'],
  'gap.closed': ['from'],
  'restriction.restored': ['restriction'],
  'principal.changed': words('change email issuer subject'),
  'token.issued': words('label publicKey'),
  'token.recovered': ['systemUser'],
  'rules.stored': words('file version previous'),
  'rules.removed': words('file version previous'),
  'rules.changed': words('digest approvalRules standingApprovers auditors ruledKinds'),
  'pipeline.stored': words('file version'),
  'pipeline.invalid': words('file version'),
  'data.pruned': words('workspaces artifacts runs requests entries sessions notifications proofs'),
  'data.exported': words('what run'),
  'limit.near': ['key'],
  'limit.eased': ['key'],
  'pause.lasting': ['key'],
  'worker.unhandled_rejection': words('host pid'),
};

export function isMetadata(type: LedgerEntryType, name: string, value: Json): boolean {
  if (EVERYWHERE.has(name) || BY_TYPE[type]?.includes(name)) return true;
  // An agent names its other outputs itself.
  if (type === 'output.recorded' && name === 'name') return value === RESULT_OUTPUT;
  return saysNothing(value);
}

/** Returns what stays of a list or an object, so that readers find the type that they expect. */
export function emptyField(name: string, value: Json): Json | undefined {
  if (Array.isArray(value)) return [];
  // A plan can be any JSON, and people should read that it was removed.
  if (!isRecord(value) || name === 'plan') return undefined;
  const { kind, target, code } = value;
  if (name === 'action' && typeof kind === 'string')
    return emptyAction({ kind, target: isRecord(target) ? target : {}, payload: {} });
  return (name === 'errorCause' || name === 'grounds') && typeof code === 'string' ? { code } : {};
}

function saysNothing(value: Json): boolean {
  if (value === null || value === '' || typeof value === 'boolean') return true;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

function words(text: string): string[] {
  return text.split(/\s+/);
}
