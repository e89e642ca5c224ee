import { expect, it, onTestFinished } from 'vitest';
import { createNpmRegistry } from '../../../src/kinds/publish/npm-registry.ts';
import { publishArtifact } from '../../../src/kinds/publish/publish-artifact.ts';
import { startFakeNpmRegistry } from '../../support/fake-npm-registry.ts';
import { openPublishing, packNpm } from '../../support/publishing.ts';

it('publishes with the tag of publishConfig, and shows it to approvers', async () => {
  const publishing = await openPublishing();
  onTestFinished(() => publishing.close());
  const registry = await startFakeNpmRegistry();
  onTestFinished(() => registry.close());
  const manifest = { name: '@acme/notes', version: '2.0.0', publishConfig: { tag: 'next' } };
  const digest = await publishing.keep(await packNpm(manifest));
  const access = { name: 'acme', url: registry.url, token: 'npm_0123456789', scopes: [], isStaged: true };
  const context = publishing.context({
    target: { registry: 'npm:acme', name: '@acme/notes', version: '2.0.0' },
    digest,
    signal: new AbortController().signal,
    settings: { npmRegistries: [access] },
  });
  registry.add('@acme/notes');

  const shown = await publishArtifact.inspect?.(context);
  await publishArtifact.execute(context);

  expect(shown).toContain(
    'Version 2.0.0 gets the tag next: everybody who installs @acme/notes@next gets this version.',
  );
  expect(JSON.parse(registry.staged.get('@acme/notes') ?? '')).toMatchObject({ 'dist-tags': { next: '2.0.0' } });
});

it('does not tag an old release as latest, even without an earlier look-up', async () => {
  const registry = await startFakeNpmRegistry();
  onTestFinished(() => registry.close());
  registry.add('@acme/notes');
  const access = { name: 'acme', url: registry.url, token: 'npm_0123456789', scopes: [], isStaged: true };
  const bytes = await packNpm({ name: '@acme/notes', version: '0.8.1' });
  const draft = { digest: 'sha256:1', file: 'notes.tgz', draftId: 'd1' };

  await createNpmRegistry(access, new AbortController().signal).publish({
    ...draft,
    name: '@acme/notes',
    version: '0.8.1',
    bytes,
  });

  expect(JSON.parse(registry.staged.get('@acme/notes') ?? '')).toMatchObject({
    'dist-tags': { 'release-0.x': '0.8.1' },
  });
});
