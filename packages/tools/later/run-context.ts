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

/** Makes each member throw when it's read. */
export function withholdContext(tool: string, runtime: Fields, members: ContextMembers): void {
  const fail = (): never => {
    throw explainMissingRuntime(tool);
  };
  for (const [path, kind] of Object.entries(members)) {
    const dot = path.indexOf('.');
    const owner = dot === -1 ? runtime : field(runtime, path.slice(0, dot));
    if (!isObject(owner)) continue;
    const name = path.slice(dot + 1);
    // Frameworks copy their context with a spread, which would call an enumerable getter.
    if (kind === 'value') Object.defineProperty(owner, name, { get: fail });
    else owner[name] = createUnreadable(fail);
  }
}

export function explainMissingRuntime(tool: string): Error {
  return new Error(`${tool} reads the context of its run, which has ended. Pass runtime to runApproved.`);
}

export function warnAboutContext(tool: string): void {
  warnOnce(
    `after its approval, ${tool} runs outside of this run. If it reads the run's context, pass runtime to runApproved.`,
  );
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || (isPlainObject(value) && Reflect.ownKeys(value).length === 0);
}

function createUnreadable(fail: () => never): object {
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
