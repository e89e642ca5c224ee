import { setTimeout as sleep } from 'node:timers/promises';
import { appliesToSession, readDecision } from '../../tasks/calls/decision-validity.ts';
import { AGENT_CALL_KIND, ALLOWED_FOR, ONE_CALL } from '../../../contract/agent/agent-call.ts';
import type { CallAnswer } from '../../../contract/call/call.ts';
import { digestOf } from '../../../contract/canonical.ts';
import type { JsonObject } from '../../../contract/json.ts';
import type { HookCall } from '../../coding-judge/hook/message.ts';
import { deriveCallId } from '../../../policy/call/call-request.ts';
import { redactSecretsIn } from '../../../values/secrets.ts';
import type { Store } from '../../../store/open.ts';

// Earlier releases asked about the calls of hooks with requests of the kind `agent_call`, which have no action to claim.
// Their decisions still count after an upgrade.

interface EarlierCall {
  readonly sessionId: string;
  readonly target: JsonObject;
  readonly input: HookCall['input'];
  /** Whether an approval rule or a cooldown names the tool. Only the gate checks these. */
  readonly isRestricted: boolean;
}

const LOOK_EVERY_MS = 500;

/** Waits for an earlier release's request about a call, and uses its approval. Returns undefined if none applies. */
export async function findEarlierRequest(
  { sessionId, target, input, isRestricted }: EarlierCall,
  { waitSeconds }: { readonly waitSeconds: number },
  { gaps, requests, usedApprovals }: Pick<Store, 'gaps' | 'requests' | 'usedApprovals'>,
  signal: AbortSignal,
): Promise<CallAnswer | { readonly status: 'covered'; readonly id: string } | undefined> {
  const payload = { ...(redactSecretsIn(input) as JsonObject), [ALLOWED_FOR]: ONE_CALL };
  const digest = digestOf({ kind: AGENT_CALL_KIND, target, payload });
  const identity = digestOf({ ...target, input, allowedFor: ONE_CALL });
  const endMs = performance.now() + waitSeconds * 1_000;
  for (let repetition = 0; ;) {
    const id = deriveCallId(identity, repetition);
    const state = (await requests.get(id))?.state;
    if (state === undefined) return undefined;
    const result = readDecision(state);
    const isSame = state.question?.approval.digests[0] === digest;
    if (isSame && (signal.aborted || (result === undefined && performance.now() >= endMs)))
      return { status: 'waiting', id, message: '' };
    if (isSame && result === undefined) {
      await sleep(LOOK_EVERY_MS, undefined, { signal }).catch(() => undefined);
      continue;
    }
    repetition += 1;
    if (!isSame || result === undefined || !appliesToSession(result, sessionId)) continue;
    if (result.status === 'rejected') return { status: 'rejected', id, message: '' };
    // Its approvers knew nothing of a later restore.
    if ((await gaps.get()) !== undefined) continue;
    const isForSession = result.action.payload[ALLOWED_FOR] === sessionId;
    if (isForSession && isRestricted) continue;
    if (isForSession || (await usedApprovals.markUsed(id))) return { status: 'covered', id };
  }
}
