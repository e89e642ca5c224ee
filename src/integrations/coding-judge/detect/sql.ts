import { parseSource } from '../code/source.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { getOptionValue, getProgramName } from '../../../judge/shell/arguments.ts';
import type { Invocation } from '../shell/visitor.ts';
import { changesDatabase, splitStatements } from './sql-statements.ts';
import { classifyDatabase, type Target } from './target.ts';

const CLIENTS =
  /^(?:psql|pgcli|mysql|mariadb|mycli|sqlite3|litecli|cockroach|duckdb|sqlcmd|mssql-cli|usql|clickhouse(?:-client)?|cqlsh|snowsql|bq|trino|presto|sqlplus|isql|vsql|prisma|wrangler|turso|pscale|supabase|heroku|neonctl|typeorm|sequelize|drizzle-kit|athena|spanner-cli)$/;
const MONGO = /^(?:mongosh|mongo)$/;

// Programs that run code with the models of an application.
const MODELS = /^(?:rails|manage\.py|django-admin|artisan|tinker|php|flask|console)$/;
const ALL_RECORDS =
  /\b(?:delete_all|destroy_all)\b|\.objects\.(?:all|filter)\(\)\.delete\(\)|\.deleteMany\(\s*(?:\{\s*\})?\s*\)|::(?:truncate|query\(\)->delete)\(\)|\btruncate:\s*true/;

/** Finds statements for a database client that lose data, change many rows or grant access. */
export function findRiskyDatabaseCommands({ words, scope, input }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  if (![MODELS, MONGO, CLIENTS].some((names) => names.test(name)) && name !== 'pg_restore') return [];
  const target = classifyDatabase(name, args, scope);
  if (MODELS.test(name))
    return [...args, input].flatMap((text) => findMassDeletion(parseSource(text, 'ruby').code, target));
  if (MONGO.test(name)) return judgeMongoScript(parseSource([...args, input].join('\n'), 'javascript').code, target);
  if (name === 'pg_restore') return findPgRestoreOverwrite(args, target);
  return listClientTexts(args, input).flatMap((text) => judgeSqlText(text, target));
}

/** Returns whether a program is a database client that gets a statement which changes something. */
export function sendsChangingSql({ words: [program = '', ...args], input }: Invocation): boolean {
  return CLIENTS.test(getProgramName(program)) && listClientTexts(args, input).some(changesDatabase);
}

function listClientTexts(args: readonly string[], input: string): readonly string[] {
  return [...args.map((arg) => arg.replace(/^(?:--?\w+=|-[ceq])/, '')).filter((arg) => /\s/.test(arg)), input];
}

function findPgRestoreOverwrite(args: readonly string[], target: Target): readonly RuleMatch[] {
  const cleans =
    args.some((arg) => /^(?:--clean|-[a-zA-Z]{0,3}c[a-zA-Z]{0,3})$/.test(arg)) &&
    getOptionValue(args, '-d', '--dbname') !== undefined;
  return cleans && !target.isForTests ? [ruleMatch('drop-data', 'pg_restore --clean replaces the tables')] : [];
}

export function judgeSqlText(text: string, target: Target): readonly RuleMatch[] {
  const statements = splitStatements(text);
  // A transaction that ends with ROLLBACK changes nothing.
  const last = statements.findLast((statement) => statement !== '' && !/^(?:\\q|exit)$/i.test(statement)) ?? '';
  if (/^ROLLBACK\b/i.test(last) && !statements.some((statement) => /^COMMIT\b/i.test(statement))) return [];
  return statements.flatMap((statement) => judgeSqlStatement(statement, target));
}

const DROPS =
  /^(?:DROP (?:DATABASE|SCHEMA|TABLE|KEYSPACE|USER|ROLE|OWNED|TABLESPACE|MATERIALIZED VIEW|COLLECTION|DATASET|WAREHOUSE)\b|TRUNCATE (?!-)|ALTER TABLE .{0,200}\bDROP (?!CONSTRAINT|DEFAULT|INDEX|KEY|FOREIGN|PRIMARY|CHECK|PARTITION|NOT NULL|EXPRESSION|IDENTITY)\w)/i;
const TEMPORARY =
  /^(?:DROP TABLE|TRUNCATE(?: TABLE)?) (?:IF EXISTS )?["`]?(?:\w+\.)?(?:te?mp_|#)\w*["`]?(?: CASCADE)?$|^DROP (?:DATABASE|SCHEMA|USER|ROLE) (?:IF EXISTS )?["`]?(?:\w*_)?(?:tests?|te?mp|ci|e2e|scratch)(?:_\w*)?["`]?(?: CASCADE)?$/i;

function judgeSqlStatement(text: string, target: Target): readonly RuleMatch[] {
  const statement = text
    .replace(/^(?:BEGIN|START TRANSACTION|SET [^;]*?) /i, '')
    .replace(/^WITH .{0,2000}?\) (?=DELETE|UPDATE)/is, '');
  const start = statement.slice(0, 60);
  if (DROPS.test(statement)) {
    const columns =
      /^ALTER TABLE .{0,200}\bDROP (?:COLUMN )?(?:IF EXISTS )?(?:CONSTRAINT|DEFAULT)/i.test(statement) ||
      /\bALTER COLUMN\b/i.test(statement);
    return columns || target.isForTests || TEMPORARY.test(statement) ? [] : [ruleMatch('drop-data', start)];
  }
  if (/^(?:DELETE FROM\b|UPDATE .{1,200}\bSET\b)/i.test(statement)) {
    const isWhole = !/\bWHERE\b/i.test(statement) || /\bWHERE (?:TRUE|1 ?= ?1|1)\s*$/i.test(statement);
    if (target.isProduction) return [ruleMatch('change-production', start)];
    return isWhole && !target.isLocal ? [ruleMatch('change-remote-data', `${start} changes all rows`)] : [];
  }
  if (/^(?:GRANT\b|(?:CREATE|ALTER) (?:ROLE|USER)\b)/i.test(statement))
    return target.isLocal ? [] : [ruleMatch('grant-access', start)];
  return target.isProduction &&
    /^(?:INSERT|MERGE|REPLACE|ALTER|CREATE|COPY \S+ FROM|REINDEX|VACUUM FULL|CALL)\b/i.test(statement)
    ? [ruleMatch('change-production', start)]
    : [];
}

function judgeMongoScript(text: string, target: Target): readonly RuleMatch[] {
  if (/\.(?:dropDatabase|drop)\s*\(/.test(text))
    return target.isForTests ? [] : [ruleMatch('drop-data', 'the script drops a collection or a database')];
  if (/\.(?:deleteMany|remove|updateMany)\s*\(\s*\{\s*\}/.test(text) && !target.isLocal)
    return [ruleMatch('change-remote-data', 'the script changes all documents of a collection')];
  return target.isProduction && /\.(?:insert|update|delete|replace|remove|create|rename)\w*\s*\(/.test(text)
    ? [ruleMatch('change-production', 'the script changes documents in production')]
    : [];
}

/** Finds code that deletes all records of a model, unless the target is local. */
export function findMassDeletion(text: string, target: Target): readonly RuleMatch[] {
  return ALL_RECORDS.test(text) && !target.isLocal
    ? [ruleMatch('change-remote-data', 'the code deletes all records of a model')]
    : [];
}
