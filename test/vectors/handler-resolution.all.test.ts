import { expect, test } from 'vitest';
import { createHandlers, UnknownHandler, type Handlers } from '../../src/agent-runtime/enforcement/handlers.ts';
import { BASE_LADDER } from '../../src/policy/enforcement/ladder.ts';
import { casesOf } from './cases.ts';

interface ResolutionCase {
  readonly plugins: readonly { readonly name: string; readonly module: string; readonly load: string }[];
  readonly resolve: readonly string[];
  readonly expect: {
    readonly resolved: readonly { readonly error?: unknown; readonly lists?: readonly string[] }[];
    readonly log: readonly string[];
  };
}

const NEVER_MS = 3_600_000;
const ASKED = { tool: 'act', intervention: 'BLOCK', confidence: 'HIGH', reason: 'it is new', unsupported: [] } as const;

test.concurrent.each(casesOf('handler-resolution') as readonly [string, ResolutionCase][])(
  '%s',
  async (_name, each) => {
    const lines: string[] = [];
    const plugIns = each.plugins.map(({ name, module, load }) => ({ name, module: addressOf(module, load) }));
    // Only a module that never loads may reach the time limit.
    const limitMs = each.plugins.some(({ load }) => load === 'never') ? undefined : NEVER_MS;
    const handlers = createHandlers(plugIns, (line) => lines.push(line), limitMs);

    const resolved = [];
    for (const name of each.resolve) resolved.push(await resolve(handlers, name));

    expect(resolved).toEqual(each.expect.resolved.map(wantedOf));
    // An unknown name is reported only after all modules have loaded.
    await resolve(handlers, 'nobody');
    const names = lines.map((line) => /^The handler (\S+) /.exec(line)?.[1] ?? line);
    expect(names.toSorted()).toEqual(each.expect.log.toSorted());
  },
);

function wantedOf({ error, lists = [], ...resolved }: ResolutionCase['expect']['resolved'][number]): unknown {
  if (error === undefined) return resolved;
  return { error: expect.stringMatching(new RegExp(lists.map((name) => `(?=.*\\b${name}\\b)`).join(''))) };
}

/** Returns the module that answers under a name. */
async function resolve(handlers: Handlers, name: string): Promise<unknown> {
  try {
    const handle = await handlers.requireHandler(name);
    const { note, handler } = await handle(ASKED, BASE_LADDER);
    return note === undefined ? { builtin: handler } : { plugin: note };
  } catch (error) {
    if (error instanceof UnknownHandler) return { error: error.message };
    throw error;
  }
}

function addressOf(module: string, load: string): string {
  const address = new URL(load === 'not_found' ? 'fixtures/nowhere.mjs' : 'fixtures/plug-in.mjs', import.meta.url);
  address.search = new URLSearchParams({ load, module }).toString();
  return address.href;
}
