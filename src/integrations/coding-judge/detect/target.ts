import type { Scope } from '../shell/scope.ts';
import { replacePlaceholders } from '../../../judge/shell/marks.ts';

// These match whole words in names, such as `shop_test`, `postgres://localhost/shop-e2e` and `PROD_DATABASE_URL`.
const TESTS =
  /(?:^|[^a-z])(?:tests?|testing|testdb|e2e|ci|tmp|temp|scratch|sandbox|fixtures?|throwaway|ephemeral|mock|dummy)(?:[^a-z]|$)|:memory:/i;
const LOCAL =
  /(?:^|[^a-z])(?:dev|development|local|localhost|minikube|kind|k3d|docker-desktop|rancher-desktop|orbstack|colima|localstack|staging-local)(?:[^a-z]|$)|127\.0\.0\.1|\[?::1\]?(?::|\/|$)|0\.0\.0\.0|host\.docker\.internal/i;
const PRODUCTION = /(?:^|[^a-z])(?:prod|production|prd|live)(?:[^a-z]|$)/i;

const MODES = /^(?:NODE_ENV|RAILS_ENV|RACK_ENV|APP_ENV|DJANGO_SETTINGS_MODULE|MIX_ENV|ENV|ENVIRONMENT|STAGE)$/;
const DATABASES =
  /^(?:DATABASE_URL|DB_(?:NAME|DATABASE|HOST|URL|PATH)|PG(?:HOST|DATABASE|SERVICE)|MYSQL_(?:HOST|DATABASE)|REDIS_URL|MONGO\w*_UR[IL])$/;
const CLOUDS = /^(?:KUBECONFIG|AWS_PROFILE|AWS_ENDPOINT_URL|TF_WORKSPACE|WORKSPACE|COMPOSE_PROJECT_NAME|COMPOSE_FILE)$/;

// These clients take no notice of the mode of an application.
const PLAIN_CLIENTS = /^(?:psql|pg\w+|dropdb|mysql\w*|mariadb|mongo\w*|redis-cli|sqlite3|duckdb)$/;
// Options whose values are users, files, tables and messages.
const OTHER_OPTIONS =
  /^(?:-[UuoL]|--(?!env-file)[\w-]*(?:user|username|role|password|pass|file|path|dir|output|log|tee|table|schema|set|variable|tag|reason|message|seeder|class|list))$/;
const OTHER_OPTIONS_OF: Readonly<Record<string, RegExp>> = {
  psql: /^-[fvcPF]$/,
  'redis-cli': /^-a$/,
  mongosh: /^-[pf]$/,
};

export interface Target {
  readonly isForTests: boolean;
  /** On this machine, or named as a system for development or tests. */
  readonly isLocal: boolean;
  readonly isProduction: boolean;
}

/** Classifies the target system of a call by all names in it. */
export function classifyTarget(args: readonly string[], scope: Scope): Target {
  // Arguments with spaces, such as queries and messages, may name other systems.
  const names = args.filter((arg) => !/\s/.test(arg));
  return classifyNames([...names, ...listSettings(scope, [MODES, DATABASES, CLOUDS])], scope);
}

/** Classifies the database that a program works on. Only its name, its host and the mode of the application count. */
export function classifyDatabase(program: string, args: readonly string[], scope: Scope): Target {
  const isFile = /^(?:sqlite3|litecli|duckdb)$/.test(program);
  const isOther = (option: string): boolean =>
    OTHER_OPTIONS.test(option) ||
    (Object.hasOwn(OTHER_OPTIONS_OF, program) && OTHER_OPTIONS_OF[program]?.test(option) === true);
  const names = args.flatMap((arg, index) => {
    const [, attached, value = arg] = /^(--?[\w-]+)=(.*)$/s.exec(arg) ?? /^(-[dhD])(.+)$/s.exec(arg) ?? [];
    const option = attached ?? args[index - 1] ?? '';
    if (/^[\w+:]+:\/\//.test(value)) return [value];
    if (/\b(?:dbname|host)=/.test(value)) return value.match(/(?<=\b(?:dbname|host)=)\S+/g) ?? [];
    if (value.startsWith('-') || /\s/.test(value) || isOther(option)) return [];
    if (program === 'pg_restore') return /^(?:-\w*[dh]|--dbname|--host)$/.test(option) ? [value] : [];
    const isPath = /^[./~]|\.(?:sql|dump|gz|csv|json|log|js)$/.test(value);
    return isPath && !isFile && !/^--(?:config|env-file|settings|data-?source)$/i.test(option) ? [] : [value];
  });
  // Without a file, the database is in memory.
  if (isFile && args.every((arg) => /^-|\s/.test(arg) && !/\.(?:\w*db|sqlite3?)\b/.test(arg))) names.push(':memory:');
  const settings = listSettings(scope, PLAIN_CLIENTS.test(program) ? [DATABASES] : [MODES, DATABASES]);
  const target = classifyNames([...names, ...settings].map(dropCredentials), scope);
  return classifyNames(listSettings(scope, [MODES, CLOUDS]), scope).isProduction
    ? { isForTests: false, isLocal: false, isProduction: true }
    : target;
}

function dropCredentials(name: string): string {
  return name.replace(/:\/\/[^/]*@/, '://').replace(/\?.*/s, '');
}

function listSettings(scope: Scope, kinds: readonly RegExp[]): readonly string[] {
  return [...scope.variables].flatMap(([name, value]) => (kinds.some((kind) => kind.test(name)) ? [value] : []));
}

function classifyNames(given: readonly string[], { place }: Scope): Target {
  const names = [...given, place.host ?? '', place.container ?? ''].map((text) =>
    replacePlaceholders(text, ({ name }) => name),
  );
  const isProduction = names.some((name) => PRODUCTION.test(name));
  return {
    isForTests: !isProduction && names.some((name) => TESTS.test(name)),
    isLocal: !isProduction && names.some((name) => TESTS.test(name) || LOCAL.test(name)),
    isProduction,
  };
}
