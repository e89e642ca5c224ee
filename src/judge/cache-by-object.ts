/** Returns a function that computes its result once for each object, and keeps it for as long as the object lives. */
export function cacheByObject<Key extends object, Result>(compute: (key: Key) => Result): (key: Key) => Result {
  const cache = new WeakMap<Key, Result>();
  return (key) => {
    const known = cache.get(key);
    if (known !== undefined) return known;
    const result = compute(key);
    cache.set(key, result);
    return result;
  };
}
