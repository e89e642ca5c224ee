import { z } from 'zod';
import { BUILT_IN_UNDO } from '../../contract/dispatch/kinds.ts';
import { Digest } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { errorMessage, Name } from '../../contract/text.ts';
import { OutputChecksumMismatch } from '../../store/run/outputs.ts';
import type { ExecutionFailure } from '../define-kind.ts';
import type { EffectContext, ExecutorSettings, BuiltInDefinition } from '../kind.ts';
import { toReadFailure } from '../refusal.ts';
import { createDirectoryRegistry } from './directory-registry.ts';
import { NpmName, NpmVersion } from './npm-document.ts';
import { createNpmRegistry } from './npm-registry.ts';
import type { Publication, Registry, PublicationQuery } from './registry.ts';

const Target = z
  .strictObject({
    registry: z
      .string()
      .regex(
        /^(directory|npm):[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/,
        'the registry must have the form directory:NAME or npm:NAME',
      ),
    name: z.string(),
    version: z.string(),
  })
  .superRefine(({ registry, name, version }, context) => {
    const isNpm = registry.startsWith('npm:');
    const read = z.object({ name: isNpm ? NpmName : Name, version: isNpm ? NpmVersion : Name });
    for (const { path, message } of read.safeParse({ name, version }).error?.issues ?? []) {
      context.addIssue({ code: 'custom', path, message });
    }
  });
const Payload = z.strictObject({
  // A directory registry stores its metadata under this name.
  artifact: Name.refine((name) => name !== 'metadata.json', 'the artifact must not be named metadata.json'),
  digest: Digest,
});
type Context = EffectContext<z.infer<typeof Target>, z.infer<typeof Payload>>;

/** Publishes exactly the bytes that were validated earlier in the run, under a version that cannot be overwritten. */
export const publishArtifact: BuiltInDefinition<z.infer<typeof Target>, z.infer<typeof Payload>> = {
  description: 'Publishes an artifact that an earlier stage has verified, under a new version.',
  undo: BUILT_IN_UNDO.deploy_publish_prevalidated_artifact,
  target: Target,
  payload: Payload,
  summarize: ({ registry, name, version }) => `Publish ${name} ${version} to ${registry}`,
  risk: ({ registry, name }) => `Everybody who gets ${name} from ${registry} gets this file.`,
  confirmation: ({ version }) => version,
  provider: ({ registry }) => registry,
  async check(context) {
    const prepared = await preparePublication(context);
    if ('fault' in prepared) return prepared.fault;
    if (!('unseen' in prepared)) return undefined;
    // `execute` repeats this check and is retried, so a brief outage doesn't cost the approval.
    const isLeftToExecute = context.isApproved === true && prepared.unseen.temporary === true;
    return isLeftToExecute ? undefined : prepared.unseen.failed;
  },
  async inspect(context) {
    const prepared = await preparePublication(context);
    return 'registry' in prepared ? prepared.registry.describeSettings?.(prepared.publication) : undefined;
  },
  async execute(context) {
    const prepared = await preparePublication(context);
    if ('fault' in prepared) return { failed: prepared.fault };
    if ('unseen' in prepared) {
      const { unseen } = prepared;
      return { ...unseen, failed: `Nothing was published, because the registry cannot be read: ${unseen.failed}` };
    }
    if ('ours' in prepared) return { happened: prepared.ours };
    if (context.signal.aborted)
      return { failed: 'The action timed out before anything was published. Propose it again.' };
    return prepared.registry.publish(prepared.publication);
  },
  async lookUp(context) {
    const { target, settings, signal } = context;
    const registry = openConfiguredRegistry(target.registry, settings, signal);
    if (typeof registry === 'string') return { unknown: registry };
    const stored = await readArtifactBytes(context);
    const bytes = 'fault' in stored ? undefined : stored.bytes;
    const found = await registry
      .findPublication({ ...toPublicationQuery(context), bytes, hasBegun: true })
      .catch((error: unknown) => ({ absent: errorMessage(error) }));
    if ('ours' in found) return { happened: found.ours };
    if ('absent' in found) return { unknown: found.absent };
    return { unknown: `${found.taken} The existing version was not published by action ${context.draft.id}.` };
  },
};

/** Opens the registry of a target, `directory:NAME` or `npm:NAME`. Returns an error message if it is not configured. */
function openConfiguredRegistry(registry: string, settings: ExecutorSettings, signal: AbortSignal): Registry | string {
  if (registry.startsWith('directory:')) return createDirectoryRegistry(settings.registriesFolder, registry);
  const known = settings.npmRegistries ?? [];
  const access = known.find(({ name }) => registry === `npm:${name}`);
  if (access !== undefined) return createNpmRegistry(access, signal);
  const names = known.map(({ name }) => `npm:${name}`).join(', ') || 'none';
  return `Unknown registry ${registry}. Use one of: ${names}; or add it to MANDATE_NPM_REGISTRIES on the executor.`;
}

type PublicationCheck =
  | { readonly registry: Registry; readonly publication: Publication }
  | { readonly ours: JsonObject }
  | { readonly fault: string }
  /** The reason why the registry could not be read. */
  | { readonly unseen: ExecutionFailure };

/** Checks the validation, the bytes, the registry and existing versions, in this order. Changes nothing. */
async function preparePublication(context: Context): Promise<PublicationCheck> {
  const { target, settings, signal } = context;
  const unvalidated = await explainMissingValidation(context);
  if (unvalidated !== undefined) return { fault: unvalidated };
  const stored = await readArtifactBytes(context);
  if ('fault' in stored) return stored;
  const registry = openConfiguredRegistry(target.registry, settings, signal);
  if (typeof registry === 'string') return { fault: registry };
  const publication = { ...toPublicationQuery(context), bytes: stored.bytes };
  const misfit = await registry.explainRefusal(publication);
  if (misfit !== undefined) return { fault: misfit };
  const found = await registry
    .findPublication(publication)
    .catch((error: unknown) => ({ unseen: toReadFailure(error) }));
  if ('unseen' in found) return found;
  if ('taken' in found) return { fault: found.taken };
  return 'ours' in found ? found : { registry, publication };
}

async function explainMissingValidation({ draft, payload, store }: Context): Promise<string | undefined> {
  try {
    if (await store.outputs.isArtifactValidated({ run: draft.run, artifactDigest: payload.digest })) return undefined;
  } catch (error) {
    if (!(error instanceof OutputChecksumMismatch)) throw error;
    return error.message;
  }
  return `No check of run ${draft.run} has validated the artifact ${payload.digest}. Add a check to the field "verify" of the stage that produces it.`;
}

async function readArtifactBytes({ payload, artifacts }: Context): Promise<{ bytes: Uint8Array } | { fault: string }> {
  try {
    const bytes = await artifacts.read(payload.digest);
    if (bytes !== undefined) return { bytes };
    return {
      fault: `The artifact ${payload.digest} is not in the artifact store. Run the stage that produced it again.`,
    };
  } catch (error) {
    return {
      fault: `The artifact ${payload.digest} cannot be published: ${errorMessage(error)}`,
    };
  }
}

function toPublicationQuery({ draft, target, payload }: Context): Omit<PublicationQuery, 'bytes'> {
  const { name, version } = target;
  return { name, version, digest: payload.digest, file: payload.artifact, draftId: draft.id };
}
