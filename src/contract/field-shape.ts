import { z } from 'zod';

/** One form that a value can take. A value without `fields`, `entries` or `isOpen` has no parts, such as a number. */
export interface FieldShape {
  /** The forms of each field of an object. */
  readonly fields?: Readonly<Record<string, readonly FieldShape[]>>;
  /** The forms of a list's entries. */
  readonly entries?: readonly FieldShape[];
  /** Set if the value may have parts that aren't listed. */
  readonly isOpen?: true;
}

export const FieldShape: z.ZodType<FieldShape> = z
  .lazy(() =>
    z.object({
      fields: z.record(z.string(), z.array(FieldShape)).exactOptional(),
      entries: z.array(FieldShape).exactOptional(),
      isOpen: z.literal(true).exactOptional(),
    }),
  )
  .meta({ id: 'FieldShape' });

/** The fields that a kind's schemas list. */
export const KindFields = z.object({
  /** What rules read: the target, the payload and the run's inputs, after defaults and transforms. */
  input: z.array(FieldShape).readonly(),
  /** What approvers edit: the payload as the agent writes it. */
  payload: z.array(FieldShape).readonly(),
});
export type KindFields = z.infer<typeof KindFields>;

export const ANY_SHAPE: readonly FieldShape[] = [{ isOpen: true }];
