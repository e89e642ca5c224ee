import { readFileSync } from 'node:fs';
import { CODE_FOLDER } from '../../code-folder.ts';

/** The copy of the schema beside a generated rules file. Mandate's own has another path on each machine. */
export const SCHEMA_FILE = 'mandate.rules.schema.json';

/** The first line of a generated rules file, by which editors find that copy. */
export const SCHEMA_COMMENT = `# yaml-language-server: $schema=./${SCHEMA_FILE}`;

export function readRulesSchema(): string {
  return readFileSync(new URL('../docs/rules.schema.json', CODE_FOLDER), 'utf8');
}
