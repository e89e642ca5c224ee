/**
 * The `all` and `long` files that every change has to pass. `.ci/run --rest` runs the others.
 * They may only need the programs of `npm run test:all`, because CI installs nothing else for them.
 */
export const GUARANTEES = [
  'activities/**/*',
  'calls/**/*',
  'ci/sets',
  'cli/run/stop-with-bad-settings',
  'decisions/**/*',
  'entrances/**/*',
  'examples/demo',
  'examples/workflow',
  'replay',
  'server/mcp/**/*',
  'server/security',
  'store/database/**/*',
  'store/races',
  'surface',
  'upgrade',
  'workflows/**/attempts',
  'workflows/**/killed',
  'workflows/**/lifecycle',
  'workflows/**/reset',
].map((pattern) => `test/${pattern}.{all,long}.test.ts`);
