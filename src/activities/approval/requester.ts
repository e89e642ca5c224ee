import { getReversibility } from '../../contract/dispatch/kinds.ts';
import { digestOf, canCanonicalize } from '../../contract/canonical.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { createFailure } from '../../failures.ts';
import { parseTokenProof } from '../../policy/approval/token.ts';
import { SCHEDULED_AT } from '../../policy/run/run-id.ts';
import { warnOfUnprovenStart } from '../../policy/run/unproven-start.ts';
import { GITHUB_ISSUER, readLogin, toGithubName } from '../../contract/github-login.ts';
import type { Store } from '../../store/open.ts';
import type { GithubRun } from '../../store/run/github-runs.ts';
import { authenticateAuthor, type AuthenticationResult, type AuthorDeps } from './author.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';

type RequesterDeps = AuthorDeps & { readonly store: Pick<Store, 'requesters' | 'runs'> };

/** The input of a workflow, without the proof of its requester. */
export interface ResolvedRequest {
  readonly given: unknown;
  /** Whether the requester is proven, or needs no proof. */
  readonly isProven: boolean;
  /** The owner of the token that signed the request. */
  readonly signer?: string;
}

/**
 * Replaces the requester by the owner of the token that signed the request. Fails as InvalidInput for an invalid proof.
 * In a trusted namespace, the named requester counts, and an invalid proof is ignored.
 */
export async function setRequesterFromOptionalProof(
  input: unknown,
  workflowId: string,
  nowMs: number,
  deps: RequesterDeps,
): Promise<ResolvedRequest> {
  if (typeof input !== 'object' || input === null || input instanceof Uint8Array)
    return { given: input, isProven: false };
  const { requesterProof: proof, ...sent } = input as { readonly requesterProof?: unknown };
  const given = omitNullFields(sent);
  const { trustNamespace } = deps;
  if (trustNamespace && typeof proof !== 'string') return { given, isProven: true };
  // Input without a digest is refused when it is parsed.
  if (!canCanonicalize(given)) return { given, isProven: trustNamespace };
  // An id that ends with a time may be that of a schedule, or the client's own.
  const ids = [...new Set([workflowId.replace(SCHEDULED_AT, ''), workflowId])];
  if (typeof proof !== 'string') {
    const answers = await Promise.all(ids.map((id) => isFromSignedInRequester(id, given, deps)));
    return { given, isProven: answers.includes(true) };
  }
  // The signer may have left the null fields in or out, since both mean the same.
  const digests = [...new Set([given, sent].filter(canCanonicalize).map((each) => digestOf(each)))];
  const authors = await Promise.all(
    ids.flatMap((id) => digests.map((digest) => authenticateSigner(proof, id, digest, nowMs, deps))),
  );
  const signer = authors.find((author) => author.ok)?.by;
  if (signer !== undefined) {
    const signed = trustNamespace ? { requester: signer, ...given } : { ...given, requester: signer };
    return { given: signed, isProven: true, signer };
  }
  if (trustNamespace) return { given, isProven: true };
  const refusal = authors.find((author) => !author.ok);
  const isMismatch = refusal?.outcome === 'Invalid' && refusal.genuine !== true;
  throw createFailure('InvalidInput', `requesterProof: ${isMismatch ? explainMismatch(workflowId) : refusal?.message}`);
}

function authenticateSigner(
  proof: string,
  workflowId: string,
  digest: string,
  nowMs: number,
  deps: RequesterDeps,
): Promise<AuthenticationResult> {
  // The proof covers this id and content, so its age does not matter: workers may be away for days, and schedules run
  // for years.
  const arrivedAtMs = Math.min(parseTokenProof(proof)?.timeMs ?? nowMs, nowMs);
  const proven = { order: 'request', workflowId, digest } as const;
  return authenticateAuthor({ proof, proven, messageType: 'request' }, { createdAtMs: 0, arrivedAtMs }, deps);
}

function explainMismatch(workflowId: string): string {
  return `The proof does not match this request. It was made for another input, or for another workflow id than ${workflowId}. Sign the input of a run again with: mandate prove start WORKFLOW_ID FILE`;
}

async function isFromSignedInRequester(
  workflowId: string,
  request: object,
  { store }: RequesterDeps,
): Promise<boolean> {
  const person = await store.requesters.findSignedInRequester(workflowId, request);
  return person !== undefined && person === (request as { readonly requester?: unknown }).requester;
}

/** Returns whether the requester of an agent's run is proven, or needs no proof. */
export async function isRunRequesterTrusted(run: string, { store, trustNamespace }: RequesterDeps): Promise<boolean> {
  return trustNamespace || (await store.runs.get(run))?.isRequesterProven === true;
}

/** Returns a warning if actions of a run will be refused, because its requester is not proven. */
export async function findRunWarning(
  runId: string,
  { store, trustNamespace }: RequesterDeps,
): Promise<string | undefined> {
  const run = trustNamespace ? undefined : await store.runs.get(runId);
  return run && warnOfUnprovenStart(run);
}

/**
 * Returns the others who count as the requester: the requesters of the runs that the run continues, the people who are
 * linked with these logins, and the authors of the run's commit, pull request or issue. A login without a link keeps
 * its name.
 */
export async function listAuthors(
  requester: string,
  earlierRequesters: readonly string[],
  run: GithubRun | undefined,
  { githubRuns, identities }: Pick<Store, 'githubRuns' | 'identities'>,
): Promise<string[]> {
  // A second pull request with the same commit must not let its author approve it.
  const alike = run === undefined || run.sha === null ? [] : await githubRuns.listForStatus({ ...run, sha: run.sha });
  // The earlier commits of a pull request are part of it. Those of a branch have been decided on their own.
  const earlier = run?.sha && run.subject?.includes('#') ? await githubRuns.listForSubject(run.subject) : [];
  const logins = [
    ...[requester, ...earlierRequesters].map((name) => readLogin(name) ?? []),
    run?.authors ?? [],
    ...[...alike, ...earlier].map(({ authors }) => authors),
  ].flat();
  const names = await Promise.all(
    logins.map(
      async (login) =>
        (await identities.findPerson({ issuer: GITHUB_ISSUER, subject: login.toLowerCase() })) ?? toGithubName(login),
    ),
  );
  return [...new Set([...earlierRequesters, ...names])].filter((name) => name !== requester);
}

const HOW_TO_PROVE =
  'Set MANDATE_TOKEN to your personal token and run the command again, or use createMandate(client, { token }).';

/** Returns why an irreversible action is refused: its unproven requester could approve it under another name. */
export function explainMissingProof({ requester, action }: Pick<DispatchInput, 'requester' | 'action'>): string {
  return `${action.kind} ${getReversibility(action.kind)?.isUnknown ? 'may be permanent' : 'cannot be undone'}, but nothing proves that ${requester} requested it. ${HOW_TO_PROVE} For another Temporal client, sign the start with: mandate prove start`;
}

/** Returns why an unproven action is refused that would otherwise need no approval. */
export function explainMissingApprovers({ requester, action }: Pick<DispatchInput, 'requester' | 'action'>): string {
  return `${action.kind} needs approval, because nothing proves that ${requester} requested it, but it has no approvers. ${HOW_TO_PROVE} For another Temporal client, sign the start with: mandate prove start`;
}

/** Returns why an unproven request for a standing approval or a promotion is refused. */
export function explainUnprovenRightsRequest({ requester }: Pick<DispatchInput, 'requester'>): string {
  return `The request gives an agent more rights, but nothing proves that it is from ${requester}. ${HOW_TO_PROVE}`;
}
