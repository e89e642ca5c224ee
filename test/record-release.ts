// Saves the current workflows under the package's version: run `npm run record-release` for each release.
// test/upgrade.long.test.ts then starts runs under them.
import { readFile, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { transform } from 'esbuild';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';

const { code } = await bundleWorkflows();
// The code of a dependency may contain this text too.
const script = code.slice(0, code.lastIndexOf('//# sourceMappingURL='));
// Temporal finds workflows by their function names.
const small = await transform(script, { minifySyntax: true, minifyWhitespace: true, legalComments: 'none' });
// Temporal's worker requires a source map; an empty one halves the file.
const map = Buffer.from(JSON.stringify({ version: 3, sources: [], names: [], mappings: '' })).toString('base64');
const whole = `${small.code}//# sourceMappingURL=data:application/json;charset=utf-8;base64,${map}`;
const { version } = JSON.parse(await readFile(new URL('../package.json', import.meta.url), 'utf8')) as {
  version: string;
};
const file = new URL(`releases/workflows-${version}.js.gz`, import.meta.url);
await writeFile(file, gzipSync(whole, { level: 9 }));
process.stdout.write(`wrote ${file.pathname}\n`);
