import { existsSync } from 'node:fs';
import path from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { OWN_ENVIRONMENT } from './checkout.ts';
import { proposePipSetup } from './python-packages.ts';

interface Commands {
  readonly setup?: string;
  readonly check: readonly string[];
}

/** The first file that a repository has decides. */
const TOOLS: readonly (readonly [file: string, setup: string | undefined, check: string])[] = [
  ['pnpm-lock.yaml', 'pnpm install --frozen-lockfile', 'pnpm test'],
  ['.yarnrc.yml', 'yarn install --immutable', 'yarn test'],
  ['yarn.lock', 'yarn install --frozen-lockfile', 'yarn test'],
  ['bun.lock', 'bun install --frozen-lockfile', 'bun run test'],
  ['bun.lockb', 'bun install --frozen-lockfile', 'bun run test'],
  ['package-lock.json', 'npm ci', 'npm test'],
  ['go.mod', 'go mod download', 'go test ./...'],
  ['Cargo.toml', 'cargo fetch', 'cargo test'],
  ['uv.lock', 'uv sync --locked', 'uv run pytest'],
  ['poetry.lock', 'poetry install', 'poetry run pytest'],
  ['mvnw', undefined, './mvnw --batch-mode test'],
  ['pom.xml', undefined, 'mvn --batch-mode test'],
  ['gradlew', undefined, './gradlew test'],
  ['package.json', 'npm install', 'npm test'],
];
const PYTHON_FILES = ['pyproject.toml', 'setup.py', 'requirements.txt'];
const NODE_TOOL = /^(?:p?npm|yarn|bun) /;
// Not the script that `npm init` writes, which always fails.
const TEST_SCRIPT = /"test"\s*:\s*"(?!echo \\"Error: no test)/;

/** Returns the usual set-up and check for the files in the root of a repository, if it has tests. */
export function proposeCommands(root: string): Commands | undefined {
  const has = (name: string): boolean => existsSync(path.join(root, name));
  const hasScript = TEST_SCRIPT.test(readOptionalText(path.join(root, 'package.json')));
  const [, setup, check] =
    TOOLS.find(([file, , command]) => has(file) && (hasScript || !NODE_TOOL.test(command))) ?? [];
  if (check !== undefined) return { ...(setup !== undefined && { setup }), check: [check] };
  if (!PYTHON_FILES.some(has) || !['tests', 'test', 'pytest.ini', 'conftest.py'].some(has)) return undefined;
  return { setup: proposePythonSetup(root), check: [`${OWN_ENVIRONMENT}/bin/python -m pytest`] };
}

/** Returns a set-up that installs the Python project of a repository into an environment in its clone. */
export function proposePythonSetup(root: string): string {
  if (existsSync(path.join(root, 'uv.lock'))) return 'uv sync --locked';
  if (existsSync(path.join(root, 'poetry.lock'))) return 'POETRY_VIRTUALENVS_IN_PROJECT=true poetry install';
  return proposePipSetup(root, OWN_ENVIRONMENT);
}
