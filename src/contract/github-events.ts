import { z } from 'zod';
import { GithubLogin } from './github-login.ts';
import { Name, Text } from './text.ts';

// Only events that name their author's association with the repository, or that require write access.
const On = z
  .string()
  .regex(
    /^(?:(?:pull_request|issues|issue_comment|release)\.[a-z_]+|push)$/,
    'an event must be push, or a name with an action, such as pull_request.opened',
  );

const Patterns = z.array(Text.min(1).max(200)).min(1).max(100);

/** An event on GitHub that starts a run. */
const GithubEvent = z.strictObject({
  on: z.union([On, z.array(On).min(1)]).transform((events) => [events].flat()),
  repos: z
    .array(z.string().regex(/^[\w.-]+\/(?:[\w.-]+|\*)$/, 'a repository must be owner/name or owner/*'))
    .min(1)
    .max(100),
  /** Allowed associations of the author with the repository. */
  from: z
    .array(z.enum(['OWNER', 'MEMBER', 'COLLABORATOR', 'CONTRIBUTOR', 'FIRST_TIME_CONTRIBUTOR', 'FIRST_TIMER', 'NONE']))
    .min(1)
    .default(['OWNER', 'MEMBER', 'COLLABORATOR']),
  /** Bots whose events count, such as `dependabot[bot]`. */
  bots: z.array(GithubLogin).max(100).default([]),
  /** Patterns for the branch of a push, or the base of a pull request. */
  branches: Patterns.optional(),
  /** Patterns for pushed tags. Default: all, unless the rule names branches. */
  tags: Patterns.optional(),
  /** Whether a run is cancelled when its subject is closed or gets a newer commit. */
  cancelOutdated: z.boolean().default(true),
  /** The pipeline file. Relative paths start at the folder of the configuration file. */
  run: Text.min(1).max(1_000),
  /** Inputs of the pipeline. `{{event.…}}` inserts a value of the event. */
  inputs: z.record(Name, Text.max(10_000)).default({}),
});
export type GithubEvent = z.infer<typeof GithubEvent>;

export const Events = z.strictObject({ github: z.array(GithubEvent).max(100).default([]) });
