import { expect, it, onTestFinished } from 'vitest';
import { SpillMap } from '../../src/store/spill-map.ts';

it('keeps the latest value of each key after it has moved them to disk', () => {
  const map = new SpillMap();
  onTestFinished(() => map.close());
  const [runs, others] = [map.section<object>('runs'), map.section<object>('others')];
  const keys = ['plain', 'ünïcödé 😀', 'with "quotes" and \\', '__proto__', ''];
  const moveToDisk = (): void => others.set('large', { text: 'x'.repeat(1_000_000) });

  for (const key of keys) runs.set(key, { key, version: 1 });
  moveToDisk();
  runs.set('plain', { key: 'plain', version: 2 });
  moveToDisk();

  expect(keys.map((key) => runs.get(key))).toEqual(keys.map((key) => ({ key, version: key === 'plain' ? 2 : 1 })));
  expect(others.get('plain')).toBeUndefined();
  expect(runs.get('large')).toBeUndefined();
});
