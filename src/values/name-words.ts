import { split } from 'change-case';
import pluralize from 'pluralize';

// These are common in the names of tools and tables, and `pluralize` takes them for other forms.
pluralize.addSingularRule(/(cache|cookie|sku|uri)s$/i, '$1');

/** Returns `['pull', 'number']` for `pullNumber`, `pull_number` and `pull-number`. */
export function splitName(name: string): string[] {
  return split(name).map((word) => word.toLowerCase());
}

export function toSingular(word: string): string {
  return pluralize.singular(word);
}
