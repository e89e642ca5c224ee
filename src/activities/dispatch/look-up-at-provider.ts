import type { SignedDraft } from '../../contract/dispatch/draft.ts';
import { verifySignedDraft } from '../../policy/dispatch/draft.ts';
import { parseActionWithItsKind } from '../../kinds/table.ts';
import { callWithRetries } from '../retry.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { toShortRedactedErrorSentence } from './error-sentence.ts';
import type { FoundOutcome } from '../../kinds/kind.ts';
import type { ExecutorDeps } from './executor-deps.ts';

/** Uses a kind's lookup to find out whether an action happened. Never throws for a provider that fails. */
export async function lookUpAtProvider(
  { draft, signature }: SignedDraft,
  deps: ExecutorDeps,
  signal: AbortSignal,
): Promise<FoundOutcome> {
  const check = verifySignedDraft({ keys: (await deps.keys()).byId, draft, signature, now: draft.createdAt });
  if (check !== 'ok') {
    return {
      unknown: `Mandate cannot look up whether action ${draft.id} happened, because the signature of its record is not valid (${check}).`,
    };
  }
  const { kind, target, payload } = draft;
  const ready = parseActionWithItsKind({ kind, target, payload }, draft.adjustments);
  if (!ready.ok) return { unknown: ready.reason };
  try {
    const seen = await callWithRetries({
      // The name is stored in the log of calls, so it keeps the old word for a lookup.
      name: `witness of ${kind}`,
      subject: draft.id,
      call: (attemptSignal) => ready.lookUp({ ...deps, draft, signal: AbortSignal.any([signal, attemptSignal]) }),
      log: deps.store.calls,
      signal,
    });
    return 'unknown' in seen.value ? { ...seen.value, unknown: sanitizeError(seen.value.unknown) } : seen.value;
  } catch (error) {
    // Without an answer, the outcome stays unknown.
    return {
      unknown: `Mandate could not look up whether action ${draft.id} happened: ${toShortRedactedErrorSentence(error)}`,
    };
  }
}
