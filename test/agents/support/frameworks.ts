import { cpSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execa } from 'execa';
import { installNpmPackages } from '../../support/npm-packages.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../../support/python.ts';
import { nodePackage } from '../../support/verdaccio.ts';

/** The versions that were tried last. */
const PACKAGES = {
  ai: '7.1.5',
  '@ai-sdk/openai-compatible': '3.0.103',
  ai6: 'npm:ai@6.0.347',
  'ai6-openai-compatible': 'npm:@ai-sdk/openai-compatible@2.0.92',
  '@openai/agents': '0.20.0',
  langchain: '1.6.7',
  '@langchain/core': '1.5.1',
  '@langchain/langgraph': '1.7.5',
  '@langchain/openai': '1.5.8',
  '@mastra/core': '1.85.0',
  '@mastra/libsql': '1.31.1',
  '@anthropic-ai/claude-agent-sdk': '0.3.358',
  zod: '4.6.7',
  '@types/node': '20.19.43',
  [nodePackage()]: '26.15.1',
};
/** The minimums in docs/guides/tools.md. The agents for AI SDK 6 run on version 5 here. */
const OLDEST_PACKAGES = {
  ai6: 'npm:ai@5.0.0',
  'ai6-openai-compatible': 'npm:@ai-sdk/openai-compatible@1.0.0',
  '@openai/agents': '0.3.0',
  '@langchain/core': '0.3.58',
  '@langchain/langgraph': '0.4.0',
  '@langchain/openai': '0.5.18',
  zod: '3.25.76',
  '@types/node': '20.19.43',
  [nodePackage()]: '26.15.1',
};
// pip would pick a newer `langgraph-prebuilt`, which this LangGraph allows but can't import.
const OLDER_LANGGRAPH = ['langgraph==1.1.3', 'langgraph-prebuilt==1.0.8', 'langchain-openai==1.1.11'];

export const FRAMEWORKS = ['ai7', 'ai6', 'openai', 'langgraph', 'mastra', 'claude', 'python'] as const;
export type Framework = (typeof FRAMEWORKS)[number];

/** These run on the oldest Node that Mandate supports. The others, or their providers, need Node 22. */
const ANY_NODE: readonly Framework[] = ['ai6', 'claude'];

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const AGENTS = join(ROOT, 'test', 'agents', 'frameworks');

/** A folder with the frameworks, and a refund agent for each. */
export interface FrameworkProject {
  readonly folder: string;
  /** Returns the command of an agent. */
  command(framework: Framework): readonly [string, string];
}

/** Installs the frameworks for Node once per machine, and returns their `node_modules`. */
export function installFrameworks(): Promise<string> {
  return installNpmPackages(PACKAGES);
}

/** The caller removes the folder. */
export async function createFrameworkProject({
  hasOlderLangGraph = false,
  isOldest = false,
} = {}): Promise<FrameworkProject> {
  const [modules, python] = await Promise.all([
    isOldest ? installNpmPackages(OLDEST_PACKAGES) : installFrameworks(),
    installPythonPackages(hasOlderLangGraph ? OLDER_LANGGRAPH : PYTHON_FRAMEWORKS),
  ]);
  const folder = mkdtempSync(join(tmpdir(), 'mandate-frameworks-'));
  symlinkSync(modules, join(folder, 'node_modules'), 'junction');
  cpSync(AGENTS, folder, { recursive: true });
  cpSync(join(ROOT, 'packages', 'python', 'mandate_tools'), join(folder, 'mandate_tools'), { recursive: true });
  await build({
    entryPoints: [...FRAMEWORKS.filter((each) => each !== 'python'), 'situations'].map((each) =>
      join(folder, `${each}.mts`),
    ),
    alias: {
      'mandate/tools': join(ROOT, 'src', 'tools.ts'),
      ...(isOldest && { langchain: join(folder, 'oldest', 'langchain.mts') }),
    },
    packages: 'external',
    bundle: true,
    format: 'esm',
    platform: 'node',
    outdir: folder,
    outExtension: { '.js': '.mjs' },
  });
  return {
    folder,
    command(framework) {
      if (framework === 'python') return [python, join(folder, 'python.py')];
      const node = ANY_NODE.includes(framework) ? process.execPath : join(modules, nodePackage(), 'bin', 'node');
      return [node, join(folder, `${framework}.mjs`)];
    },
  };
}

/** Compiles the agents against the frameworks' types, and returns the errors. */
export async function compileAgents({ folder }: FrameworkProject, files = '*.mts'): Promise<string> {
  const paths = { 'mandate/tools': ['./src/index.ts'] };
  const compilerOptions = { strict: true, module: 'nodenext', target: 'es2023', skipLibCheck: true, noEmit: true };
  const options = { ...compilerOptions, allowImportingTsExtensions: true, types: ['node'], paths };
  cpSync(join(ROOT, 'packages', 'tools'), join(folder, 'src'), { recursive: true });
  writeFileSync(join(folder, 'src', 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: options, include: [files] }));
  const { all, exitCode } = await execa('tsc', ['-p', folder], { preferLocal: true, reject: false, all: true });
  return exitCode === 0 ? '' : `tsc ended with ${exitCode}: ${all}`;
}
