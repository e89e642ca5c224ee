// Builds `mandate-tools`, the package for programs that need `govern` and nothing else of Mandate.
import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { build, transform } from 'esbuild';

/** What the package exports. The files, the declarations and the manifest follow from this list. */
const ENTRY_POINTS = {
  index: 'packages/tools/index.ts',
  encryption: 'packages/tools/encryption/index.ts',
  temporal: 'packages/tools/temporal/index.ts',
  testing: 'packages/tools/testing/index.ts',
  turn: 'packages/tools/turn/index.ts',
};
// The plugin adds this file to the application's bundle of workflows.
const WORKFLOW_FILE = { 'temporal-workflow': 'packages/tools/temporal/workflow.ts' };
// Temporal loads these files by their paths.
const COPIED = ['failure-converter.cjs', 'mark-commands.cjs'].map((name) => `packages/tools/encryption/${name}`);
const PEERS = ['activity', 'common', 'worker', 'workflow'].map((name) => `@temporalio/${name}`);
const RELATIVE_STATEMENT = /^(import|export) (type )?\{([^}]*)\} from ['"](\.[^'"]+)\.[jt]s['"];\n/gm;

const README = `# mandate-tools

Puts the tools of an agent under Mandate: each call is judged by your rules, approved by people if they require it, and
executed once.

\`\`\`ts
import { govern } from 'mandate-tools';

const tools = govern({ refund }, { session: chatId });
\`\`\`

A Temporal worker that runs a workflow agent or an activity kind needs Mandate's payload key. Set
\`MANDATE_PAYLOAD_KEYS\`, and add \`new EncryptionPlugin()\` to its plugins, from \`mandate-tools/encryption\`.

The manual comes with Mandate: \`docs/guides/tools.md\`, and \`docs/guides/temporal.md\` for Temporal workers.
`;

/** Writes the package to a folder. `types` has the declarations of each entry point. */
export async function buildToolsPackage(root, folder, types) {
  await build({
    entryPoints: { ...ENTRY_POINTS, ...WORKFLOW_FILE },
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
  await writeCommonJs(folder);
  for (const file of COPIED) copyFileSync(join(root, file), join(folder, basename(file)));
  for (const [name, text] of Object.entries(types)) {
    writeFileSync(join(folder, `${name}.d.ts`), text);
    writeFileSync(join(folder, `${name}.d.cts`), text);
  }
  const { version, license, engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const manifest = {
    name: 'mandate-tools',
    version,
    description: 'Puts the tools of an agent under the rules and approvals of Mandate.',
    license,
    type: 'module',
    engines,
    // For projects whose `moduleResolution` does not read `exports`.
    main: './index.cjs',
    module: './index.js',
    types: './index.d.ts',
    exports: { ...Object.fromEntries(Object.keys(ENTRY_POINTS).map(toExport)), './package.json': './package.json' },
    peerDependencies: Object.fromEntries(PEERS.map((name) => [name, '^1.14.1'])),
    peerDependenciesMeta: Object.fromEntries(PEERS.map((name) => [name, { optional: true }])),
  };
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  writeFileSync(join(folder, 'README.md'), README);
  // The Dockerfile builds without it.
  if (existsSync(join(root, 'LICENSE'))) copyFileSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
}

/** Node can require an ES module, and so loads one copy. Jest and some bundlers cannot, and get CommonJS. */
function toExport(name) {
  const conditions = {
    require: { types: `./${name}.d.cts`, 'module-sync': `./${name}.js`, default: `./${name}.cjs` },
    default: { types: `./${name}.d.ts`, default: `./${name}.js` },
  };
  return [name === 'index' ? '.' : `./${name}`, conditions];
}

/** Converts the modules one by one, because esbuild shares code between entry points only for ES modules. */
async function writeCommonJs(folder) {
  const names = readdirSync(folder).map((file) => file.replace(/\.js$/, ''));
  for (const name of names.filter((each) => !Object.hasOwn(WORKFLOW_FILE, each))) {
    const source = readFileSync(join(folder, `${name}.js`), 'utf8');
    const ownUrl = 'const ownUrl = require("node:url").pathToFileURL(__filename).href;';
    const { code } = await transform(source, {
      format: 'cjs',
      platform: 'node',
      // Jest runs `import()` only with an experimental flag.
      supported: { 'dynamic-import': false },
      define: { 'import.meta.url': 'ownUrl' },
      // ES modules are strict without saying so.
      banner: `"use strict";${source.includes('import.meta.url') ? ownUrl : ''}`,
    });
    writeFileSync(join(folder, `${name}.cjs`), code.replaceAll(/require\("(\.\/[^"]+)\.js"\)/g, 'require("$1.cjs")'));
  }
}

/** Returns the declarations of each entry point. `folder` has the output of TypeScript. */
export function readToolsTypes(folder) {
  const read = (source) => mergeDeclarations(join(folder, source.replace(/\.ts$/, '.d.ts')));
  return Object.fromEntries(Object.entries(ENTRY_POINTS).map(([name, source]) => [name, read(source)]));
}

/** Returns the declarations of a file of re-exports as one text, so that a project can copy it. */
function mergeDeclarations(entry) {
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
