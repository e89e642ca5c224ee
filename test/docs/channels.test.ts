import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { parse } from 'yaml';

it('sets up an ntfy server that keeps its messages and tells phones apart behind a proxy', async () => {
  const manual = await readFile(new URL('../../docs/guides/notifications.md', import.meta.url), 'utf8');
  const settings = [...manual.matchAll(/```yaml\n([^`]*)```/g)].map(([, text = '']) => parse(text) as unknown);

  expect(settings).toContainEqual(expect.objectContaining({ 'cache-file': expect.any(String), 'behind-proxy': true }));
});
