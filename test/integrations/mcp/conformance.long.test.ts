import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { forwardRequest, listenForTest, startConformant } from './support/conformant.ts';
import { McpWorld } from './support/mcp-world.ts';
import { installConformanceSuite } from './support/real-servers.ts';
import { selectRepetitions } from '../../support/repetitions.ts';

const LAUNCHER = fileURLToPath(new URL('fixtures/conformance.mjs', import.meta.url));
const suite = await installConformanceSuite();

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterAll(() => world.remove());

/** Returns the checks of each scenario that passes. */
async function runSuite(url: string, options: readonly string[], folder: string): Promise<Map<string, string[]>> {
  await execa(process.execPath, [LAUNCHER, suite, 'server', '--url', url, '--output-dir', folder, ...options], {
    reject: false,
  });
  const passed = new Map<string, string[]>();
  for (const name of readdirSync(folder)) {
    const checks = JSON.parse(readFileSync(join(folder, name, 'checks.json'), 'utf8')) as {
      id: string;
      status: string;
    }[];
    const listIds = (wanted: string): string[] => checks.filter(({ status }) => status === wanted).map(({ id }) => id);
    if (listIds('FAILURE').length === 0)
      passed.set(name.replaceAll(/^server-|-\d{4}-\d\d-\d\dT.*$/g, ''), listIds('SUCCESS'));
  }
  return passed;
}

it.each(
  selectRepetitions([
    ['2025-11-25', 30],
    ['2026-07-28', 37],
  ]),
)('passes each scenario of %s through Mandate that its server passes directly', async (version, required) => {
  const name = `suite${version.slice(0, 4)}`;
  const direct = await startConformant();
  const project = world.addProject(`allow:\n  - tool: ${name}/*\n`);
  project.write('.mcp.json', JSON.stringify({ mcpServers: { [name]: { type: 'http', url: direct } } }));
  expect(await project.run(['mcp', 'wrap', '--yes'])).toMatchObject({ exitCode: 0 });
  const key = await project.createKey(name);
  // The suite cannot send a key.
  const { url } = await listenForTest((request, response) => {
    const { host, origin } = request.headers;
    const own = host === new URL(url).host && { host: new URL(world.page).host, ...(origin && { origin: world.page }) };
    forwardRequest(request, response, `${world.page}/mcp/${name}`, {
      ...request.headers,
      ...own,
      authorization: `Bearer ${key}`,
    });
  });

  const options = ['--requirements', version];
  const [expected, relayed] = await Promise.all([
    runSuite(direct, options, join(project.folder, 'direct')),
    runSuite(url, options, join(project.folder, 'relayed')),
  ]);

  expect(expected.size).toBeGreaterThanOrEqual(required);
  const listLost = (): string[] => [...expected.keys()].filter((scenario) => !relayed.has(scenario));
  // Some scenarios wait only for moments, which a busy machine misses.
  for (let round = 0; round < 2; round += 1) {
    for (const [index, scenario] of listLost().entries()) {
      const again = await runSuite(
        url,
        ['--spec-version', version, '--force', '--scenario', scenario],
        join(project.folder, `${round}-${index}`),
      );
      for (const [each, checks] of again) relayed.set(each, checks);
    }
  }
  expect(listLost()).toEqual([]);
});
