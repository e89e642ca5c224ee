/**
 * Returns an object without its members that are null, and any other value unchanged. Python, Go and Java send null for
 * a field that isn't set. Nested values are kept, because there null can be the sender's data.
 */
export function omitNullFields<T>(value: T): T {
  if (!hasFields(value)) return value;
  return Object.fromEntries(Object.entries(value).filter(([, member]) => member !== null)) as T;
}

/** Returns whether a value is an object with named fields, unlike a list or bytes. */
export function hasFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return Object.prototype.toString.call(value) === '[object Object]';
}
