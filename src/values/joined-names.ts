/** Returns the names in text such as `lea, max`, or undefined if it's one name. */
export function splitJoinedNames(text: string): string[] | undefined {
  // A name from a directory, such as cn=lea,ou=finance.
  if (text.includes('=')) return undefined;
  const names = text.split(/\s*[,;]\s*/).filter((name) => name !== '');
  return names.length > 1 ? names : undefined;
}
