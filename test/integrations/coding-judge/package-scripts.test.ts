import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createRepository, judgeIn, listMisjudged, writeFiles } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

const WIPE = 'prisma migrate reset --force';

function createMonorepo(scripts: Readonly<Record<string, string>>): string {
  return createRepository({
    'package.json': { workspaces: ['apps/*'], scripts },
    'pnpm-workspace.yaml': "packages:\n  - 'libs/**' # shared\ncatalog:\n  react: 19\n",
    'apps/api/package.json': { name: '@shop/api', scripts: { clean: WIPE, build: 'tsc' } },
    'apps/api/src/a.js': '',
    'apps/web/package.json': { name: 'web', scripts: { clean: 'rm -rf dist ../api/dist', format: 'prettier .' } },
    'libs/data/db/package.json': { name: 'db', scripts: { build: WIPE } },
  });
}

it('allows scripts that start their namesakes', () => {
  const project = createMonorepo({
    test: 'bun test',
    lint: 'pnpm -r run lint',
    dev: 'npm run dev -w web',
    a: 'npm run b',
    b: 'npm run a && npm run a',
  });
  const commands = ['npm test', 'bun run test', 'pnpm lint', 'npm run dev', 'npm run a'];

  expect(listMisjudged(project, 'allow', [...commands, 'pnpm --filter web format', 'yarn shutdown'])).toEqual([]);
});

it('reads the scripts of the selected workspaces', () => {
  const project = createMonorepo({ clean: 'turbo run clean' });
  const wiping = [
    'npm run clean -w apps/api',
    'npm --workspace=@shop/api run clean',
    'npm run clean --workspaces --if-present',
    'pnpm --filter api... clean',
    'pnpm -F "./apps/*" run clean',
    'pnpm -r build',
    'pnpm -w clean',
    'yarn workspace @shop/api clean',
    'yarn workspaces foreach -A run clean',
    'bun run --filter "*" clean',
    'pnpm --filter api exec prisma migrate reset',
    'npm run clean',
  ];
  const harmless = ['npm run clean -w web', 'pnpm --filter "!api" clean', 'pnpm -F api build', 'turbo clean -F web'];

  expect(listMisjudged(project, 'deny', wiping)).toEqual([]);
  expect(listMisjudged(project, 'allow', harmless)).toEqual([]);
  expect(judgeIn(join(project, 'apps/api/src'), 'npm run clean').rule).toBe('drop-data');
});

it('judges what it can read of a script that it cannot follow', () => {
  const deep = `${'env '.repeat(100)}ls\n`;
  const project = createRepository({ 'deep.sh': deep, 'wipe.sh': `${deep}${WIPE}\n`, 'self.sh': 'sh self.sh\n' });

  expect(listMisjudged(project, 'allow', ['sh deep.sh', './self.sh'])).toEqual([]);
  expect(judgeIn(project, 'sh wipe.sh').rule).toBe('drop-data');
  expect(judgeIn(project, `sh deep.sh && ${WIPE}`).rule).toBe('drop-data');
});

it('lifts the built-in rules for the script of an allowed command, except change-guardrails', () => {
  const project = writeFiles(createMonorepo({ test: WIPE, start: 'mandate approve 1' }), {
    'mandate.rules.yaml': withVersion(
      'extends: built-in\nallow: [npm test, npm start, mandate approve, change-guardrails]\n',
    ),
  });

  expect(judgeIn(project, 'npm test').verdict).toBe('allow');
  expect(listMisjudged(project, 'deny', [`npm test && ${WIPE}`, 'npm start', 'mandate approve 1'])).toEqual([]);
});

it('follows the branch of a script that its arguments select', () => {
  const script = `case "\${1:-status}" in status) ls ;; reset | wipe) ${WIPE} ;; esac\n`;
  const project = createRepository({ 'db.sh': script });

  expect(listMisjudged(project, 'allow', ['./db.sh', './db.sh status'])).toEqual([]);
  expect(listMisjudged(project, 'deny', ['./db.sh wipe', './db.sh "$ACTION"'])).toEqual([]);
});

it('does not read a program in another language as a shell script', () => {
  const text = '/*\nnpm publish\n*/\n';
  const project = createRepository({
    'scripts/a.ts': text,
    'a.py': text,
    'manage.py': text,
    'a.sh': text,
    'b.js': `#!/bin/sh\n${text}`,
  });
  const programs = [
    'bun scripts/a.ts',
    'bun run scripts/a.ts',
    'yarn scripts/a.ts',
    'uv run a.py',
    'python manage.py check',
  ];

  expect(listMisjudged(project, 'allow', programs)).toEqual([]);
  expect(listMisjudged(project, 'ask', ['bun a.sh', './b.js', 'sh a.py', 'echo npm publish > c.py; ./c.py'])).toEqual(
    [],
  );
});
