// Builds `mandate-tools`, the package for programs that need `govern` and nothing else of Mandate.
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';

const ENTRY_POINTS = {
  index: 'packages/tools/index.ts',
  temporal: 'packages/tools/temporal/index.ts',
  // The plugin adds this file to the application's bundle of workflows.
  'temporal-workflow': 'packages/tools/temporal/workflow.ts',
};
const PEERS = ['activity', 'common', 'worker', 'workflow'].map((name) => `@temporalio/${name}`);
const RELATIVE_STATEMENT = /^(import|export) (type )?\{([^}]*)\} from ['"](\.[^'"]+)\.[jt]s['"];\n/gm;

const README = `# mandate-tools

Puts the tools of an agent under Mandate: each call is judged by your rules, approved by people if they require it, and
executed once.

\`\`\`ts
import { govern } from 'mandate-tools';

const tools = govern({ refund }, { session: chatId });
\`\`\`

The manual comes with Mandate: \`docs/guides/tools.md\`, and \`docs/guides/temporal.md\` for Temporal workers.
`;

/** Writes the package to a folder. `types` has the declarations of each entry point. */
export async function buildToolsPackage(root, folder, types) {
  await build({
    entryPoints: ENTRY_POINTS,
    absWorkingDir: root,
    outdir: folder,
    bundle: true,
    splitting: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    logLevel: 'warning',
  });
  for (const [name, text] of Object.entries(types)) writeFileSync(join(folder, `${name}.d.ts`), text);
  const { version, license, engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const manifest = {
    name: 'mandate-tools',
    version,
    description: 'Puts the tools of an agent under the rules and approvals of Mandate.',
    license,
    type: 'module',
    engines,
    // For projects whose `moduleResolution` does not read `exports`.
    main: './index.js',
    exports: {
      '.': { types: './index.d.ts', default: './index.js' },
      './temporal': { types: './temporal.d.ts', default: './temporal.js' },
      './package.json': './package.json',
    },
    peerDependencies: Object.fromEntries(PEERS.map((name) => [name, '^1.14.1'])),
    peerDependenciesMeta: Object.fromEntries(PEERS.map((name) => [name, { optional: true }])),
  };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(join(folder, 'README.md'), README);
  // The Dockerfile builds without it.
  if (existsSync(join(root, 'LICENSE'))) copyFileSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
}

/** Returns the declarations of a file of re-exports as one text, so that a project can copy it. */
export function mergeDeclarations(entry) {
  const [files, texts] = [new Set([entry]), []];
  for (const file of files) {
    const text = readFileSync(file, 'utf8').replaceAll(RELATIVE_STATEMENT, (_, keyword, type = '', names, module) => {
      files.add(join(dirname(file), `${module}.d.ts`));
      return keyword === 'export' ? `export ${type}{${names}};\n` : '';
    });
    texts.push(file === entry ? text : text.replaceAll(/^export (?:\{\};\n)?/gm, ''));
  }
  return texts.join('');
}
