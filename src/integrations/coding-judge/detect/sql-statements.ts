// Longer texts are cut off, so that reading them can't take long.
const MAX_SQL_CHARACTERS = 200_000;

// One pattern for all, because a text can contain `--`, and a comment an apostrophe.
const COMMENT_OR_TEXT = /--[^\n]*|\/\*(?:[^*]|\*(?!\/))*\*\/|'(?:[^']|'')*'/g;

const NAME = /(?:[\w$#@.\u00c0-\uffff]|"[^"]*"|`[^`]*`|\[[^\]]*\])+/.source;
const NAMES = `${NAME}(?: ?, ?${NAME})*`;
const OBJECT =
  '(?:TABLE|DATABASE|SCHEMA|INDEX|VIEW|TRIGGER|FUNCTION|PROCEDURE|SEQUENCE|TYPE|EXTENSION|POLICY|USER|ROLE|KEYSPACE|TABLESPACE|COLLECTION|DATASET|WAREHOUSE)';

// Each needs more than its verb, so that "update my address" and "delete from my calendar" are none.
const CHANGES = [
  `(?:INSERT|REPLACE|UPSERT|MERGE)(?: OR \\w+| IGNORE| OVERWRITE)?(?: INTO| TABLE)? ${NAME}(?: (?:AS )?\\w+)?? ?(?:\\(|VALUES ?\\(|(?:SELECT|DEFAULT VALUES|WITH \\w+ AS)\\b|USING .* ON |SET ${NAME} ?=)`,
  `UPDATE .{1,200}\\bSET ?(?:${NAME}|\\([^)]*\\)) ?=`,
  `DELETE (?:${NAMES} )?FROM (?:ONLY )?${NAME}(?: \\w$|$|(?: (?:AS )?\\w+)?? (?:WHERE|USING|RETURNING|ORDER BY|LIMIT|(?:\\w+ )?JOIN)\\b)`,
  `DROP (?:MATERIALIZED )?${OBJECT} (?:CONCURRENTLY )?(?:IF EXISTS )?${NAMES}(?: ?\\(.*\\)| ON ${NAME})?(?: CASCADE| RESTRICT| PURGE)?$`,
  `TRUNCATE (?:TABLE )?(?:ONLY )?${NAMES}(?: (?:RESTART|CONTINUE) IDENTITY)?(?: CASCADE| RESTRICT)?$`,
  `CREATE (?:OR REPLACE )?(?:(?:UNIQUE|MATERIALIZED|VIRTUAL|UNLOGGED|EXTERNAL) )?${OBJECT} (?:CONCURRENTLY )?(?:IF NOT EXISTS )?${NAME}(?:$| ?\\(| (?:AS|ON|LIKE|USING|WITH|BEFORE|AFTER|INSTEAD|IDENTIFIED|LOGIN|OWNER)\\b)`,
  `ALTER ${OBJECT} (?:IF EXISTS )?(?:ONLY )?${NAME} (?:ADD|DROP|RENAME|ALTER|MODIFY|CHANGE|SET|OWNER|ENABLE|DISABLE|RESTART|WITH|IDENTIFIED)\\b`,
  `(?:GRANT|REVOKE) (?:(?:ALL|SELECT|INSERT|UPDATE|DELETE|USAGE|EXECUTE|CREATE|CONNECT)\\b.*|${NAME}) (?:TO|FROM) ${NAMES}(?:$| WITH |'')`,
  `SELECT .* INTO (?!@|TEMP)(?:OUTFILE ''|${NAME} FROM )`,
  `COPY ${NAME}(?: ?\\([^)]*\\))? FROM (?:''|STDIN|PROGRAM)`,
  `LOAD DATA (?:LOCAL )?INFILE `,
  `CALL ${NAME} ?\\(`,
  `DO (?:\\$|'')`,
  `REFRESH MATERIALIZED VIEW `,
  `PRAGMA ${NAME} ?=`,
];

// Databases have more forms than those, and prose rarely starts with one of these in capitals.
const CHANGING_KEYWORD =
  /^(?:INSERT|UPDATE|DELETE|MERGE|DROP|TRUNCATE|ALTER|CREATE(?! TEMP)|RENAME|GRANT|REVOKE|EXEC(?:UTE)?|ATTACH|REINDEX|VACUUM)\b/;

// Compiled on first use, because most of a hook's calls have no SQL.
let change: RegExp | undefined;

/** Returns the statements of a text, without its comments and with empty string literals. */
export function splitStatements(text: string): string[] {
  return text
    .slice(0, MAX_SQL_CHARACTERS)
    .replaceAll(COMMENT_OR_TEXT, (found) => (found.startsWith("'") ? "''" : ' '))
    .split(';')
    .map((statement) => statement.replaceAll(/\s+/g, ' ').trim());
}

/** Returns whether a text that is meant for a database would change it. What is cut off could be any statement. */
export function changesDatabase(text: string): boolean {
  if (text.length > MAX_SQL_CHARACTERS) return true;
  return splitStatements(text).some((statement) => CHANGING_KEYWORD.test(statement) || hasChangingForm(statement));
}

/** Returns the statements of a text that have the form of SQL, and would change data, a schema or permissions. */
export function listChangingStatements(text: string): string[] {
  return splitStatements(text).filter(hasChangingForm);
}

function hasChangingForm(statement: string): boolean {
  const pattern = (change ??= new RegExp(`^(?:${CHANGES.join('|')})`, 'i'));
  return listExecuted(statement).some((each) => pattern.test(each));
}

/** `EXPLAIN ANALYZE` executes its statement, and `WITH` can have one in each pair of parentheses and after them. */
function listExecuted(statement: string): string[] {
  const executed = statement.replace(/^(?:BEGIN|EXPLAIN (?:ANALY[SZ]E(?: VERBOSE)?|\([^)]*ANALY[SZ]E[^)]*\))) /i, '');
  if (!/^WITH /i.test(executed)) return [executed];
  const parts = executed.split(/[()] ?(?=(?:INSERT|UPDATE|DELETE|MERGE) )/i).slice(1);
  return parts.flatMap((part) => [part, part.replace(/ ?\).*/, '')]);
}
