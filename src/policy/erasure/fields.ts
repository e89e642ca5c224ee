/** Says what retention does with each field. The compiler refuses a table that lacks one. */
export type Erasure<Value> = {
  readonly [Name in keyof Required<Value>]:
    | 'keep'
    | (undefined extends Value[Name] ? 'drop' : never)
    | ((field: NonNullable<Value[Name]>) => NonNullable<Value[Name]>);
};

/** `unlisted` applies to the fields that only an earlier version wrote. */
export function eraseFields<Value extends object>(
  value: Value,
  erasure: Erasure<Value>,
  unlisted: 'keep' | 'drop' = 'keep',
): Value {
  const fields = Object.entries(value).flatMap(([name, field]) => {
    const rule: unknown = erasure[name as keyof Value] ?? unlisted;
    if (rule === 'drop' || field === undefined) return [];
    return [[name, typeof rule === 'function' ? rule(field) : field]];
  });
  return Object.fromEntries(fields) as Value;
}
