type Known<Row> = { [K in keyof Row as null extends Row[K] ? never : K]: Row[K] } & {
  [K in keyof Row as null extends Row[K] ? K : never]?: NonNullable<Row[K]>;
};

export function omitNull<Row extends object>(row: Row): Known<Row> {
  return Object.fromEntries(Object.entries(row).filter(([, value]) => value !== null)) as Known<Row>;
}

/** Replaces NUL characters, which PostgreSQL cannot store. */
export function replaceNullCharacters(text: string | null | undefined): string | null {
  return text?.replaceAll('\0', '\ufffd') ?? null;
}
