import type { Kysely } from 'kysely';
import { isRecord } from '../../values/own-value.ts';
import { canonicalize, digestOf, sha256Hex } from '../../contract/canonical.ts';
import type { Json } from '../../contract/json.ts';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

export interface NewOutput {
  readonly run: string;
  readonly stage: string;
  readonly agent: string;
  readonly phase: string;
  readonly class: 'alpha' | 'beta' | 'gamma';
  readonly name: string;
  readonly content: Json;
  /** The digest of the artifact that the content describes, from the property `digest`. */
  readonly artifactDigest?: string | undefined;
  readonly time: string;
}

export interface StoredOutput extends NewOutput {
  readonly id: string;
  /** `sha256:` and the hash of the content's canonical JSON. */
  readonly checksum: string;
  readonly validated?: { readonly at: string; readonly by: string };
}

type RunStage = Pick<NewOutput, 'run' | 'stage'>;

export interface Validation extends RunStage {
  readonly checksums: readonly string[];
  readonly by: string;
  readonly time: string;
}

/** Thrown when an output was changed after it was saved. */
export class OutputChecksumMismatch extends Error {
  override readonly name = 'OutputChecksumMismatch';
}

export function createOutputs(database: Database) {
  return {
    async hasArtifact(digest: string): Promise<boolean> {
      const row = await database.read((db) =>
        db.selectFrom('outputs').select('id').where('artifactDigest', '=', digest).limit(1).executeTakeFirst(),
      );
      return row !== undefined;
    },

    /** Saves an output. If the same content was saved before, moves that output to the end and returns it. */
    async saveOutputAsLatest(output: NewOutput): Promise<StoredOutput> {
      const { content, artifactDigest = null, ...its } = output;
      const text = canonicalize(content);
      const checksum = computeChecksum(text);
      const row = { ...its, id: createOutputId({ ...its, checksum }), content: text, checksum, artifactDigest };
      return database.write(async (tx) => {
        await tx
          .insertInto('outputs')
          .values((eb) => ({
            ...row,
            sequence: eb
              .selectFrom('outputs')
              .select((eb) => eb(eb.fn.coalesce(eb.fn.max('sequence'), eb.val(0)), '+', 1).as('next'))
              .where('run', '=', row.run),
          }))
          // An agent's latest output wins, even if it repeats an earlier one.
          .onConflict((conflict) =>
            conflict.column('id').doUpdateSet((eb) => ({ sequence: eb.ref('excluded.sequence') })),
          )
          .execute();
        return requireIntactOutput(await selectOutputs(tx).where('id', '=', row.id).executeTakeFirstOrThrow());
      });
    },

    /**
     * Returns outputs in the order in which they were last saved. Throws OutputChecksumMismatch if one was changed, like
     * `copyToRun` and `isArtifactValidated`.
     */
    async list({ run, stage }: { run: string; stage?: string | undefined }): Promise<StoredOutput[]> {
      const rows = await database.read((db) =>
        selectOutputs(db)
          .where('run', '=', run)
          .$if(stage !== undefined, (query) => query.where('stage', '=', stage ?? ''))
          .orderBy('sequence')
          .orderBy('id')
          .execute(),
      );
      return rows.map(requireIntactOutput);
    },

    /** Returns undefined if the output is missing, or no longer has this checksum. */
    async findIntactContent(output: Parameters<typeof createOutputId>[0]): Promise<Json | undefined> {
      const id = createOutputId(output);
      const row = await database.read((db) => selectOutputs(db).where('id', '=', id).executeTakeFirst());
      if (row === undefined || computeChecksum(row.content) !== output.checksum) return undefined;
      return JSON.parse(row.content) as Json;
    },

    /** Returns the outputs of a stage that no longer match their checksum. */
    async listCorrupt({ run, stage }: RunStage): Promise<{ readonly id: string; readonly name: string }[]> {
      const rows = await database.read((db) =>
        selectOutputs(db).where('run', '=', run).where('stage', '=', stage).orderBy('sequence').execute(),
      );
      return rows.filter(({ content, checksum }) => computeChecksum(content) !== checksum);
    },

    /** Corrupts the outputs of a stage, for runs with fault injection. Returns the number of outputs. */
    async injectOutputCorruption({ run, stage }: RunStage): Promise<number> {
      const { numUpdatedRows } = await database.write((tx) =>
        tx
          .updateTable('outputs')
          .set({ content: '"spoilt"' })
          .where('run', '=', run)
          .where('stage', '=', stage)
          .executeTakeFirst(),
      );
      return Number(numUpdatedRows);
    },

    /** Deletes corrupt outputs, so that the stage can be repeated. */
    async deleteOutputs(ids: readonly string[]): Promise<void> {
      if (ids.length === 0) return;
      await database.write((tx) => tx.deleteFrom('outputs').where('id', 'in', ids).execute());
    },

    /** Marks outputs with these checksums as validated, keeping earlier marks. Returns the number of outputs found. */
    async markValidated({ run, stage, checksums, by, time }: Validation): Promise<number> {
      if (checksums.length === 0) return 0;
      const marked = await database.write((tx) =>
        tx
          .updateTable('outputs')
          .set((eb) => ({
            validatedAt: eb.fn.coalesce('validatedAt', eb.val(time)),
            validatedBy: eb.fn.coalesce('validatedBy', eb.val(by)),
          }))
          .where('run', '=', run)
          .where('stage', '=', stage)
          .where('checksum', 'in', checksums)
          .returning('id')
          .execute(),
      );
      return marked.length;
    },

    /** Copies the outputs of stages to another run, with their validation. */
    async copyToRun({ from, to, stages }: { from: string; to: string; stages: readonly string[] }): Promise<void> {
      if (stages.length === 0) return;
      await database.write(async (tx) => {
        const rows = await selectOutputs(tx).where('run', '=', from).where('stage', 'in', stages).execute();
        // `requireIntactOutput` verifies each checksum, so that a changed output is not copied.
        const copies = rows.map((row) => ({
          ...row,
          run: to,
          id: createOutputId({ ...requireIntactOutput(row), run: to }),
        }));
        if (copies.length === 0) return;
        await tx
          .insertInto('outputs')
          .values(copies)
          .onConflict((conflict) => conflict.column('id').doNothing())
          .execute();
      });
    },

    /** Returns whether this run has a validated artifact with this digest. */
    async isArtifactValidated({ run, artifactDigest }: { run: string; artifactDigest: string }): Promise<boolean> {
      const rows = await database.read((db) =>
        selectOutputs(db)
          .where('run', '=', run)
          .where('artifactDigest', '=', artifactDigest)
          .where('validatedAt', 'is not', null)
          .execute(),
      );
      // The checksum covers the content, but not the column `artifactDigest`.
      return rows.map(requireIntactOutput).some(({ content }) => getDigestProperty(content) === artifactDigest);
    },
  };
}

function selectOutputs(db: Kysely<Tables>) {
  return db.selectFrom('outputs').selectAll();
}

function createOutputId({
  run,
  stage,
  phase,
  name,
  checksum,
}: Pick<StoredOutput, 'run' | 'stage' | 'phase' | 'name' | 'checksum'>) {
  return digestOf([run, stage, phase, name, checksum]);
}

function requireIntactOutput({
  sequence: _sequence,
  validatedAt: at,
  validatedBy: by,
  ...row
}: Tables['outputs']): StoredOutput {
  const { run, stage, name, checksum, content } = row;
  if (computeChecksum(content) !== checksum) {
    throw new OutputChecksumMismatch(
      `Output "${name}" of stage "${stage}" in run ${run} was changed in the database: its checksum is not ${checksum}. Run that stage again.`,
    );
  }
  return {
    ...omitNull(row),
    content: JSON.parse(content) as Json,
    ...(at === null || by === null ? {} : { validated: { at, by } }),
  };
}

function computeChecksum(text: string): string {
  return `sha256:${sha256Hex(text)}`;
}

function getDigestProperty(content: Json): Json | undefined {
  return isRecord(content) ? content['digest'] : undefined;
}
