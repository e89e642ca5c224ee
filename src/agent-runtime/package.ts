import { z } from 'zod';
import type { AgentRunInput, PackageResult, StoredArtifact } from '../contract/agent/agent.ts';
import { digestOf } from '../contract/canonical.ts';
import type { Store } from '../store/open.ts';
import type { ArtifactStore } from '../store/artifact-store.ts';
import type { AgentDeps } from './agent-deps.ts';

/**
 * Saves a manifest of a stage's files and outputs with their checksums. Returns its digest, the files, and the names of
 * declared outputs that are missing.
 */
export async function saveOutputManifest(spec: AgentRunInput, deps: AgentDeps): Promise<PackageResult> {
  const { runId } = spec;
  const { name: stage, agent, artifacts: declared } = spec.stage;
  const artifacts = await listLatestStageArtifacts(spec, deps);
  const outputs = (await deps.store.outputs.list({ run: runId, stage })).filter(({ phase }) => phase !== 'PACKAGE');
  const manifest = {
    stage,
    artifacts: artifacts.map(({ name, digest, size }) => ({ name, digest, size })),
    outputs: outputs.map(({ name, phase, checksum }) => ({ name, phase, checksum })),
  };
  await deps.store.outputs.saveOutputAsLatest({
    run: runId,
    stage,
    agent: agent.id,
    phase: 'PACKAGE',
    class: 'gamma',
    name: 'manifest',
    content: manifest,
    time: new Date().toISOString(),
  });
  const present = new Set(outputs.map(({ name }) => name));
  const stored = artifacts.map(({ name, digest, size, path }) => ({ name, digest, size, path }));
  return { digest: digestOf(manifest), artifacts: stored, missing: declared.filter((name) => !present.has(name)) };
}

/** Returns the outputs of a stage whose data or files no longer match their checksums. */
export async function findDamagedOutputs(
  { runId: run, stage: { name: stage } }: Pick<AgentRunInput, 'runId' | 'stage'>,
  { store, artifacts }: Pick<AgentDeps, 'store' | 'artifacts'>,
): Promise<readonly { readonly id: string; readonly name: string }[]> {
  const corrupt = await store.outputs.listCorrupt({ run, stage });
  if (corrupt.length > 0) return corrupt;
  const outputs = await store.outputs.list({ run, stage });
  const intact = await Promise.all(
    outputs.map(async ({ artifactDigest: digest }) => digest === undefined || artifacts.isIntact(digest)),
  );
  return outputs.filter((_, index) => intact[index] === false);
}

const FileContent = z.looseObject({ digest: z.string(), size: z.int().min(0) });

/** Returns the latest version of each file that a stage produced. */
export async function listLatestStageArtifacts(
  { runId, stage }: Pick<AgentRunInput, 'runId' | 'stage'>,
  { store, artifacts }: { readonly store: Store; readonly artifacts: ArtifactStore },
): Promise<(StoredArtifact & { readonly checksum: string })[]> {
  const latest = new Map<string, StoredArtifact & { readonly checksum: string }>();
  for (const output of await store.outputs.list({ run: runId, stage: stage.name })) {
    if (output.artifactDigest === undefined) continue;
    const { digest, size } = FileContent.parse(output.content);
    latest.set(output.name, {
      name: output.name,
      digest,
      size,
      path: artifacts.getArtifactPath(digest),
      checksum: output.checksum,
    });
  }
  return [...latest.values()];
}
