import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import type { ExecutorSettings, ExecutionContext } from '../../src/kinds/kind.ts';
import type { ReadyAction } from '../../src/kinds/action-parser.ts';
import { parseActionWithItsKind } from '../../src/kinds/table.ts';
import { readConfig } from '../../src/config/config.ts';
import type { Action } from '../../src/contract/action.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import type { Draft } from '../../src/contract/dispatch/draft.ts';
import type { Store } from '../../src/store/open.ts';
import { openMigratedStore } from './migrated-sqlite.ts';

/** A store and settings for calling kinds like the executor does. */
export interface KindContext {
  readonly store: Store;
  /** Returns the context for one draft of this action. */
  around(action: Action, overrides?: Partial<Draft>): ExecutionContext;
  close(): Promise<void>;
}

export async function openKindContext(env: Record<string, string>): Promise<KindContext> {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-kind-'));
  const store = await openMigratedStore(join(folder, 'store.db'));
  return {
    store,
    around: (action, overrides = {}) => ({
      draft: aDraftOf(action, overrides),
      store,
      artifacts: createArtifactStore(join(folder, 'artifacts')),
      settings: settingsOf(env),
      signal: AbortSignal.timeout(120_000),
    }),
    async close() {
      await store.close();
      await rm(folder, { recursive: true });
    },
  };
}

/** Reads settings from an environment like a worker. */
export function settingsOf(env: Record<string, string>): ExecutorSettings {
  const { registriesFolder, webhookUrls, github, socialAccounts } = readConfig(env);
  return { registriesFolder, webhookUrls, github, socialAccounts };
}

/** Parses an action by its kind, which must accept it. */
export function ready(action: Action): ReadyAction {
  const read = parseActionWithItsKind(action);
  if (!read.ok) throw new Error(read.reason);
  return read;
}

function aDraftOf(action: Action, overrides: Partial<Draft>): Draft {
  return {
    id: randomBytes(18).toString('base64url'),
    ...action,
    agent: 'agent-1',
    run: `run-${randomBytes(6).toString('hex')}`,
    createdAt: new Date(Date.now() - 60_000).toISOString(),
    expiresAt: new Date(Date.now() + 60_000).toISOString(),
    digest: digestOf(action),
    keyId: 'k1',
    ...overrides,
  };
}
