import { z } from 'zod';
import { BUILT_IN_UNDO } from '../../contract/dispatch/kinds.ts';
import { Text } from '../../contract/text.ts';
import { findRestrictedBotCommands } from '../../policy/classify/comment.ts';
import type { BuiltInDefinition } from '../kind.ts';
import { requireCertainRefusal, sendEffect } from '../refusal.ts';
import { createProviderApi, type ProviderApi } from '../../lib/http/api.ts';
import { isRepoAllowed, Repo, type GitHubSettings } from './settings.ts';
import {
  createCommentReceipt,
  getCommentsPath,
  findPostedComment,
  GITHUB,
  containsMarker,
  MAX_MARKER,
  prependMarker,
} from './lookup.ts';

// GitHub's limit for a comment, which includes the marker.
const MAX_BODY = 65_536 - MAX_MARKER;

const Target = z.strictObject({
  repo: Repo,
  issue: z.int().min(1).max(2_147_483_647),
});
const Payload = z.strictObject({
  body: Text.max(MAX_BODY)
    .refine((body) => /\S/.test(body), 'the comment must not be blank')
    .refine(
      (body) => !containsMarker(body),
      'the comment must not contain "<!-- mandate:draft:", which marks comments of Mandate',
    ),
});

const NO_TOKEN = 'The executor has no GitHub token. Set MANDATE_GITHUB_TOKEN in its environment.';

/** A comment on an issue or a pull request, with a hidden marker for look-ups. */
export const githubComment: BuiltInDefinition<z.infer<typeof Target>, z.infer<typeof Payload>> = {
  description: 'Posts a comment on a GitHub issue or pull request.',
  undo: BUILT_IN_UNDO.github_comment,
  target: Target,
  payload: Payload,
  summarize: ({ repo, issue }) => `Comment on ${repo}#${issue}`,
  risk: ({ repo }) => `Everybody who can see ${repo} can read the comment.`,
  nonDelegable: (_target, { body }) => findRestrictedBotCommands(body),
  async check({ target: { repo }, settings: { github } }) {
    if (github?.token === undefined) return NO_TOKEN;
    if (isRepoAllowed(repo, github.repos)) return undefined;
    return `The executor may not comment on ${repo}. Add it to MANDATE_GITHUB_REPOS (now: ${github.repos.join(', ') || 'none'}).`;
  },
  async execute({ draft, target, payload, settings, signal }) {
    const github = createGitHubApi(settings.github);
    if (github === undefined) return { failed: NO_TOKEN };
    const what = `Comment on ${target.repo}#${target.issue}`;
    const body = { body: prependMarker(payload.body, draft.id) };
    const sent = await sendEffect(what, () =>
      github.request(getCommentsPath(target), { method: 'POST', body, headers: GITHUB, signal }),
    );
    if ('failed' in sent) return sent;
    if (sent.answer.status !== 201) return requireCertainRefusal(what, sent.answer);

    const receipt = createCommentReceipt(target, sent.answer.data, github.token);
    if (receipt !== undefined) return { happened: receipt };
    // The status shows that the comment was created. Its address was lost with the response, so it is looked up.
    const found = await findPostedComment(github, draft, target, signal).catch(() => undefined);
    return found !== undefined && 'happened' in found ? found : { happened: { ...target, status: 201 } };
  },
  async lookUp({ draft, target, settings, signal }) {
    const github = createGitHubApi(settings.github);
    if (github === undefined) return { unknown: NO_TOKEN };
    return findPostedComment(github, draft, target, signal);
  },
};

function createGitHubApi(settings: GitHubSettings | undefined): ProviderApi | undefined {
  const { url = '', token } = settings ?? {};
  return token === undefined ? undefined : createProviderApi({ url, token });
}
