/** Returns the first texts of a list, and one more that counts the others. */
export function limitList(texts: readonly string[], max: number): string[] {
  return texts.length <= max ? [...texts] : [...texts.slice(0, max), `${texts.length - max} more`];
}
