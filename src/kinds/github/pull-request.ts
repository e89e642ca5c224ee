import { z } from 'zod';
import { Branch, PullRequest, PushPayload, PushTarget } from '../../contract/agent/delivery.ts';
import { digestOf } from '../../contract/canonical.ts';
import { BUILT_IN_UNDO } from '../../contract/dispatch/kinds.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { toPullRequestAction } from '../../policy/agent/delivery.ts';
import { findRestrictedBotCommands } from '../../policy/classify/comment.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import type { LookUpResult } from '../define-kind.ts';
import type { BuiltInDefinition, EffectContext } from '../kind.ts';
import { parseSafeUrl } from '../../lib/http/answer.ts';
import { requireCertainRefusal, sendEffect, toReadFailure } from '../refusal.ts';
import type { ProviderApi } from '../../lib/http/api.ts';
import { explainNoPullRequest, NO_TOKEN, openGitHub } from './access.ts';
import { Repo } from './settings.ts';
import { createMarker, GITHUB, prependMarker } from './lookup.ts';

const Target = z.strictObject({ repo: Repo, fork: Repo.exactOptional(), head: Branch, base: PullRequest.shape.base });
type Target = z.infer<typeof Target>;
const Payload = PullRequest.pick({ title: true, body: true });
type Payload = z.infer<typeof Payload>;
type Context = EffectContext<Target, Payload>;

const Push = z.object({ kind: z.literal('git_push'), target: PushTarget, payload: PushPayload });
const Opened = z.object({
  number: z.int(),
  html_url: z.unknown(),
  state: z.string().optional(),
  body: z.string().nullish(),
});
type Opened = z.infer<typeof Opened>;

/**
 * Opens the pull request that a completed push of the same run names, as a draft with a hidden marker for look-ups.
 * A follow-up reuses the open pull request of its branch.
 */
export const githubPullRequest: BuiltInDefinition<Target, Payload> = {
  description: 'Opens a draft pull request for a branch that this run has pushed.',
  undo: BUILT_IN_UNDO.github_pull_request,
  target: Target,
  payload: Payload,
  summarize: ({ repo }, { title }) => `Open a pull request in ${repo}: ${title}`,
  risk: ({ repo }) => `Everybody who can see ${repo} can read the pull request.`,
  nonDelegable: (_target, { body }) => findRestrictedBotCommands(body),
  async check(context) {
    const push = await findPush(context);
    if (push !== undefined) return explainNoPullRequest(push.remote, context.target, context.settings.github);
    return `No completed push of run ${context.draft.run} names exactly this pull request. Put it into "pullRequest" of a git_push.`;
  },
  async execute(context) {
    const { draft, target, payload, settings, signal } = context;
    const github = openGitHub(settings.github);
    if (github === undefined) return { failed: NO_TOKEN };
    const { repo, fork, base } = target;
    if ((await findPush(context))?.isFollowUp) {
      const pulls = await listPulls(context, github).catch(toReadFailure);
      if ('failed' in pulls) return pulls;
      const open = pulls.find(isOpen);
      if (open !== undefined) return { happened: { ...createReceipt(target, open, github), isReused: true } };
    }
    // GitHub needs `head_repo` if one organization owns both repositories.
    const head = fork === undefined ? { head: target.head } : { head: nameHead(target), head_repo: fork };
    const what = `Pull request in ${repo}`;
    const post = (isDraft: boolean) => {
      const body = { ...head, base, title: payload.title, body: prependMarker(payload.body, draft.id), draft: isDraft };
      return sendEffect(what, () =>
        github.request(`/repos/${repo}/pulls`, { method: 'POST', body, headers: GITHUB, signal }),
      );
    };
    let sent = await post(true);
    // Some plans have no drafts in private repositories. The refusal proves that nothing was opened.
    if (
      'answer' in sent &&
      sent.answer.status === 422 &&
      /draft pull requests are not supported/i.test(sent.answer.said)
    )
      sent = await post(false);
    if ('failed' in sent) return sent;
    if (sent.answer.status !== 201) return requireCertainRefusal(what, sent.answer);

    const opened = Opened.safeParse(sent.answer.data);
    if (opened.success) return { happened: createReceipt(target, opened.data, github) };
    // The status shows that it was opened. Its address was lost with the response.
    const found = await findOpened(context, github).catch(() => undefined);
    return found !== undefined && 'happened' in found ? found : { happened: omitUndefined(target) };
  },
  async lookUp(context) {
    const github = openGitHub(context.settings.github);
    return github === undefined ? { unknown: NO_TOKEN } : findOpened(context, github);
  },
};

/** Returns the completed push whose approval covers this action. */
async function findPush({ draft, store }: Context): Promise<(PushTarget & PushPayload) | undefined> {
  const entries = await store.ledger.listEntries({ run: draft.run, type: 'proposal.accepted' });
  for (const { kind, draftId } of entries.map(({ body }) => body)) {
    if (kind !== 'git_push' || typeof draftId !== 'string') continue;
    const state = (await store.requests.get(draftId))?.state.draft;
    if (state?.status !== 'completed') continue;
    const { target, payload } = Push.safeParse(currentAction(state)).data ?? {};
    if (target && payload?.pullRequest && digestOf(toPullRequestAction(target, payload.pullRequest)) === draft.digest)
      return { ...target, ...payload };
  }
  return undefined;
}

/** Only the pull requests of the pushed branch are searched, so the marker needs no check of its author. */
async function findOpened(context: Context, github: ProviderApi): Promise<LookUpResult> {
  const { draft, target } = context;
  const [pulls, push] = await Promise.all([listPulls(context, github), findPush(context)]);
  const ours = pulls.find(({ body }) => body?.startsWith(createMarker(draft.id)));
  const found = ours ?? (push?.isFollowUp && pulls.find(isOpen));
  if (found !== undefined) return { happened: createReceipt(target, found, github) };
  return {
    unknown: `No pull request of action ${draft.id} was found in ${target.repo}. Check on GitHub whether ${target.head} has one.`,
  };
}

async function listPulls({ target, signal }: Context, github: ProviderApi): Promise<Opened[]> {
  const { repo } = target;
  const query = new URLSearchParams({ state: 'all', head: nameHead(target), per_page: '100' }).toString();
  const { status, data, said } = await github.request(`/repos/${repo}/pulls?${query}`, { headers: GITHUB, signal });
  const pulls = z.array(Opened).safeParse(data);
  if (status !== 200 || !pulls.success) {
    throw new Error(`The pull requests of ${repo} cannot be read. Check the token. GitHub answered: ${status} ${said}`);
  }
  return pulls.data;
}

function nameHead({ repo, fork = repo, head }: Target): string {
  return `${fork.split('/')[0]}:${head}`;
}

function isOpen({ state }: Opened): boolean {
  return state === 'open';
}

function createReceipt(target: Target, { number, html_url }: Opened, { token }: ProviderApi): JsonObject {
  const url = parseSafeUrl(html_url, token);
  return omitUndefined({ ...target, number, url });
}
