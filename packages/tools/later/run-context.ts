import { field, isObject, isPlainObject, type Fields } from '../values.ts';
import { warnOnce } from '../warnings.ts';

// An approved call runs outside of its framework's run, so the application's context is gone unless `runtime` supplies
// it. Many tools never read it. The others must fail rather than pay for the tenant `undefined`.

/** The members of a run's context that the application has set, by path, such as `configurable.tenant`. */
export type ContextMembers = Readonly<Record<string, 'object' | 'value'>>;

// The server accepts 2,000 bytes of hints, and dates may take 1,000 of them.
const MAX_BYTES = 700;

/** Lists those of the given members that hold something. Only their paths are stored, never their values. */
export function listContextMembers(values: Readonly<Record<string, unknown>>): ContextMembers | undefined {
  let members: ContextMembers | undefined;
  for (const [path, value] of Object.entries(values)) {
    if (isEmpty(value)) continue;
    const extended = { ...members, [path]: isObject(value) ? 'object' : 'value' } as const;
    if (new TextEncoder().encode(JSON.stringify(extended)).length <= MAX_BYTES) members = extended;
  }
  return members;
}

/** Makes each member that `runtime` lacks throw when it's read. Returns their paths. */
export function withholdContext(tool: string, runtime: Fields, members: ContextMembers): string[] {
  const fail = (): never => {
    throw explainMissingRuntime(tool);
  };
  const missing = Object.keys(members).filter((path) => readMember(runtime, path) === undefined);
  for (const path of missing) {
    const [holder, name] = splitPath(path);
    const owner = holder === undefined ? runtime : (runtime[holder] as Fields);
    if (members[path] === 'object') owner[name] = createUnreadable(fail);
    else if (holder === undefined) Object.defineProperty(owner, name, { get: fail });
    else runtime[holder] = withholdValue(owner, name, fail);
  }
  return missing;
}

function splitPath(path: string): [holder: string | undefined, name: string] {
  const dot = path.indexOf('.');
  return [dot === -1 ? undefined : path.slice(0, dot), path.slice(dot + 1)];
}

function readMember(runtime: Fields, path: string): unknown {
  const [holder, name] = splitPath(path);
  return field(holder === undefined ? runtime : runtime[holder], name);
}

/**
 * Reading the value throws. Frameworks also copy its owner, which must work, so a copy gets a stand-in that throws when
 * it's used. A spread can be told from a read, because it asks for the property's descriptor first.
 */
function withholdValue(owner: Fields, name: string, fail: () => never): Fields {
  owner[name] = createUnreadable(fail);
  let isCopying = false;
  return new Proxy(owner, {
    getOwnPropertyDescriptor(target, key) {
      if (key === name) isCopying = true;
      return Reflect.getOwnPropertyDescriptor(target, key);
    },
    get(target, key) {
      if (key === name && !isCopying) fail();
      if (key === name) isCopying = false;
      return target[key];
    },
  });
}

export function explainMissingRuntime(tool: string): Error {
  return new Error(
    `${tool} reads the context of its run, which has ended. Pass runtime to runApproved, and return that context.`,
  );
}

export function warnAboutContext(tool: string): void {
  warnOnce(
    `after its approval, ${tool} runs outside of this run. If it reads the run's context, pass runtime to runApproved.`,
  );
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || (isPlainObject(value) && Reflect.ownKeys(value).length === 0);
}

export function createUnreadable(fail: () => never): object {
  const unreadable: object = new Proxy(
    {},
    {
      // Before it calls a tool, Mastra looks for a symbol and fetches `all`.
      get: (_, name) => (typeof name === 'symbol' ? undefined : name === 'all' ? unreadable : fail()),
      has: fail,
      ownKeys: fail,
    },
  );
  return unreadable;
}
