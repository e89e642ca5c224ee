/** Returns the secrets of a setting of the form `new,old`. The first one signs, and all verify. */
export function listSecrets(setting: string): string[] {
  return setting
    .split(',')
    .map((secret) => secret.trim())
    .filter((secret) => secret !== '');
}
