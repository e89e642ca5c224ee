import { describe, expect, it } from 'vitest';
import { readPublishConfig } from '../../../src/kinds/publish/publish-config.ts';

const URL = 'https://registry.example.org';

describe('publishConfig', () => {
  it('sets access and tag', () => {
    expect(readPublishConfig({}, URL)).toEqual({ access: null, tag: undefined });
    const publishConfig = { access: 'public', tag: 'next', registry: `${URL}/` };
    expect(readPublishConfig({ publishConfig }, URL)).toEqual({ access: 'public', tag: 'next' });
  });

  it.each([
    [{ provenance: true }, 'publishConfig.provenance in the package.json is not supported'],
    [{ directory: 'dist' }, 'publishConfig.directory'],
    [{ registry: 'https://elsewhere.example.org' }, `must be ${URL}`],
    [{ access: 'secret' }, 'must be public or restricted, given "secret"'],
    [{ tag: 'v1.2' }, 'must be a tag such as next, not a version, given "v1.2"'],
    [[], 'must be an object'],
  ])('is refused where npm would publish otherwise: %j', (publishConfig, message) => {
    expect(() => readPublishConfig({ publishConfig }, URL)).toThrow(message);
  });
});
