const PROPERTY = /from 'fast-check'/;
const SOAK = /\bsoak\b/;
const RACE = /\b(?:races?|concurrent(?:ly)?|at the same (?:time|moment)|at once|parallel|together|two processes)\b/;

export interface FailedFile {
  readonly name: string;
  readonly source: string;
  readonly failedTitles: readonly string[];
}

/** Returns false for the soak, races and properties. They search for rare defects, which a second run would hide. */
export function mayRepeat({ name, source, failedTitles }: FailedFile): boolean {
  if (SOAK.test(name) || PROPERTY.test(source)) return false;
  return ![name, ...failedTitles].some((text) => RACE.test(text));
}
