/** Looks up users' text in a plain object, where names such as `constructor` would find inherited members. */
export function ownValue<Value>(record: Readonly<Partial<Record<string, Value>>>, name: string): Value | undefined {
  return Object.hasOwn(record, name) ? record[name] : undefined;
}
