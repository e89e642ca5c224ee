import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { publishArtifact } from '../../../src/kinds/publish/publish-artifact.ts';
import { STAGE_ID, startFakeNpmRegistry, type FakeNpmRegistry, type Fate } from '../../support/fake-npm-registry.ts';
import { openPublishing, packNpm, type Publishing } from '../../support/publishing.ts';
import { until } from '../../support/until.ts';

// An answer that leaves it open, or a connection that ended without a readable one.
const UNKNOWN = /may have happened|other side closed|ECONNRESET|Expected HTTP/;

let publishing: Publishing;
let registry: FakeNpmRegistry;
let digest: string;
beforeAll(async () => {
  publishing = await openPublishing();
  digest = await publishing.keep(await packNpm({ name: '@acme/notes', version: '1.0.0' }));
});
beforeEach(async () => {
  registry = await startFakeNpmRegistry();
});
afterEach(() => registry.close());
afterAll(() => publishing.close());

function context(signal = new AbortController().signal, isStaged = false): ReturnType<Publishing['context']> {
  const target = { registry: 'npm:acme', name: '@acme/notes', version: '1.0.0' };
  const access = { name: 'acme', url: registry.url, token: 'npm_0123456789', scopes: ['@acme'], isStaged };
  return publishing.context({ target, digest, signal, settings: { npmRegistries: [access] } });
}

describe('a registry that refuses connections', () => {
  it('refuses a proposal, but leaves an approved action to be retried', async () => {
    const unreachable = context();
    await registry.close();
    registry = await startFakeNpmRegistry();

    expect(await publishArtifact.check(unreachable)).toMatch(/ECONNREFUSED/);
    expect(await publishArtifact.check({ ...unreachable, isApproved: true })).toBeUndefined();
    expect(await publishArtifact.execute(unreachable)).toMatchObject({ temporary: true });
  });
});

describe('a registry where versions are staged', () => {
  const staging = (): ReturnType<Publishing['context']> => context(undefined, true);
  beforeEach(() => registry.add('@acme/notes'));

  it('gets no first version of a package, which npm does not stage', async () => {
    await registry.close();
    registry = await startFakeNpmRegistry();

    expect(await publishArtifact.check(staging())).toMatch(/has no package @acme\/notes yet, .* npm publish$/);
    expect(registry.publications).toBe(0);
  });

  it('gets the version for its maintainers to approve', async () => {
    const inspected = await publishArtifact.inspect?.(staging());
    const acted = await publishArtifact.execute(staging());

    expect(inspected).toMatch(/^The version is staged: a maintainer/);
    expect(acted).toMatchObject({
      happened: { digest, staged: true, stageId: STAGE_ID, next: `npm stage approve ${STAGE_ID}` },
    });
    expect(JSON.parse(registry.staged.get('@acme/notes') ?? '')).toMatchObject({ versions: { '1.0.0': {} } });
  });

  it.each(['cut-late', { status: 409, kept: true }] as const)(
    'is searched for the staged version after the answer %j',
    async (fate) => {
      registry.fate = fate;
      const settled = await publishArtifact.execute(staging()).catch(() => publishArtifact.lookUp(staging()));

      expect(settled).toMatchObject({ happened: { digest, staged: true, stageId: STAGE_ID } });
    },
  );

  it('gets no second version beside one that waits for its maintainers', async () => {
    await publishArtifact.execute(staging());

    const again = await publishArtifact.execute(staging());

    expect(again).toEqual({ failed: expect.stringContaining(`npm stage reject ${STAGE_ID}`) as string });
    expect(registry.publications).toBe(1);
  });

  it('leaves the outcome unknown where it refuses the version and does not list it', async () => {
    registry.fate = { status: 409, kept: false };

    await expect(publishArtifact.execute(staging())).rejects.toThrow(/may have happened.*npm stage list @acme\/notes/);
  });
});

describe('the answer of a registry to a publication', () => {
  it.each([200, 201])('happened with %i', async (status) => {
    registry.fate = { status, kept: true };

    expect(await publishArtifact.execute(context())).toMatchObject({ happened: { name: '@acme/notes', digest } });
  });

  it.each([301, 302, 307, 308, 400, 401, 402, 403, 404, 405, 409, 413, 422, 426, 451])(
    'certainly did nothing with %i, and is not asked again',
    async (status) => {
      registry.fate = { status, kept: false, headers: { location: '/elsewhere' } };

      const acted = await publishArtifact.execute(context());

      expect(acted).toEqual({ failed: expect.stringContaining(String(status)) });
      expect(registry.publications).toBe(1);
    },
  );

  it('says how long to wait when it is asked too often', async () => {
    registry.fate = { status: 429, kept: false, headers: { 'retry-after': '120' } };

    expect(await publishArtifact.execute(context())).toMatchObject({ failed: expect.any(String), holdSeconds: 120 });
  });

  it.each<[string, Fate]>([
    ['202', { status: 202, kept: true }],
    ['408', { status: 408, kept: true }],
    ['500, having done it', { status: 500, kept: true }],
    ['502', { status: 502, kept: true }],
    ['503', { status: 503, kept: true }],
    ['nothing, breaking the connection, having done it', 'cut-late'],
  ])('is unknown with %s, until a lookup has run', async (_what, fate) => {
    registry.fate = fate;

    await expect(publishArtifact.execute(context())).rejects.toThrow(UNKNOWN);

    expect(registry.publications).toBe(1);
    expect(await publishArtifact.lookUp(context())).toMatchObject({ happened: { digest } });
  });

  it.each<[string, Fate]>([
    ['500, having done nothing', { status: 500, kept: false }],
    ['nothing, breaking the connection before the body was read', 'cut-early'],
  ])('stays unknown with %s', async (_what, fate) => {
    registry.fate = fate;

    await expect(publishArtifact.execute(context())).rejects.toThrow(UNKNOWN);

    expect(registry.publications).toBe(1);
    expect(await publishArtifact.lookUp(context())).toEqual({ unknown: 'npm:acme has no @acme/notes 1.0.0.' });
  });

  it('has happened when the answer breaks off after its status', async () => {
    registry.fate = 'half';

    expect(await publishArtifact.execute(context())).toMatchObject({ happened: { digest } });
  });

  it('is unknown without an answer in time', async () => {
    registry.fate = 'hang';
    const over = new AbortController();

    const acted = publishArtifact.execute(context(over.signal));
    acted.catch(() => undefined);
    await until('the publication to arrive', () => registry.publications === 1);
    over.abort();

    await expect(acted).rejects.toThrow(/abort/i);
  });

  it('redacts a token that the registry repeats', async () => {
    const { settings, ...rest } = context();
    const told = {
      ...rest,
      settings: { ...settings, npmRegistries: settings.npmRegistries?.map((access) => ({ ...access, token: 'said' })) },
    };
    registry.fate = { status: 403, kept: false };

    const acted = await publishArtifact.execute(told);

    expect(acted).toEqual({ failed: expect.stringMatching(/answered 403, \[removed\] the registry$/) });
  });
});

// npmjs.com answers 403 if a version exists: "You cannot publish over the previously published versions".
describe.each([403, 409])('an answer %i', (status) => {
  it('has the version looked up first, since this publication may have been made', async () => {
    registry.fate = { status, kept: true };

    expect(await publishArtifact.execute(context())).toMatchObject({ happened: { version: expect.any(String) } });
  });
});

describe('before anything is consumed', () => {
  it.each([204, 302, 401, 403, 500, 503])('a registry that answers %i to a question is an obstacle', async (status) => {
    registry.lookStatus = status;

    expect(await publishArtifact.check(context())).toMatch(
      new RegExp(`^Cannot look up @acme/notes in npm:acme: it answered ${status}`),
    );
    expect(await publishArtifact.execute(context())).toEqual({
      failed: expect.stringContaining('Nothing was published'),
    });
    // Of an attempt before, that would say too much.
    expect(await publishArtifact.lookUp(context())).toEqual({ unknown: expect.not.stringContaining('nothing was') });
    expect(registry.publications).toBe(0);
  });
});
