// Takes the pictures of the page that the documents show, from real runs and a made-up past: `npm run page-images`. With a folder after `--`,
// every screen goes there instead, in both colour schemes, from a phone to a wide screen. Further arguments select screens.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { chromium, type Browser, type BrowserContextOptions } from 'playwright-core';
import { createArtifactStore } from '../src/store/artifact-store.ts';
import { createMandate } from '../src/client.ts';
import { cancelStandingRequest } from '../src/client/standing-approval.ts';
import { TOOL_CALL } from '../src/contract/call/call.ts';
import { SEARCH_ATTRIBUTES } from '../src/contract/ids.ts';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';
import { createCallsOn } from './support/call-deps.ts';
import { startFakeGitHub } from './support/fake-github.ts';
import { fillOperations } from './support/page-operations.ts';
import { startTemporalServer } from './support/temporal-server.ts';
import { startPageServer } from '../src/server/server.ts';
import { createOneTimeSignInToken } from '../src/server/sign-in/session.ts';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';
import { openMandate } from './support/open-mandate.ts';
import { fillCalls, spreadAges } from './support/page-calls.ts';
import { fillPage } from './support/page-example.ts';
import { fillHistory } from './support/page-history.ts';
import { fillLaptops } from './support/page-laptops.ts';
import { prepareRecordedPlan, type RecordedName } from './support/recorded-plans.ts';
import { CART_DIFF, RecordedStage } from './support/review.ts';
import { withVersion } from './support/with-version.ts';

interface Look extends BrowserContextOptions {
  readonly name: string;
}

const LOOKS: readonly Look[] = [
  { name: 'desk-light', viewport: { width: 1280, height: 800 }, colorScheme: 'light' },
  { name: 'desk-dark', viewport: { width: 1280, height: 800 }, colorScheme: 'dark' },
  { name: 'phone-light', viewport: { width: 390, height: 844 }, colorScheme: 'light' },
  { name: 'phone-dark', viewport: { width: 390, height: 844 }, colorScheme: 'dark' },
  { name: 'narrow-light', viewport: { width: 320, height: 640 }, colorScheme: 'light' },
];

/** The pictures in the documents. */
const SHOWN: readonly (readonly [screen: string, look: Look, file: string])[] = [
  ['overview', { name: '', viewport: { width: 1280, height: 1380 } }, 'overview.png'],
  ['inbox', { name: '', viewport: { width: 1280, height: 1040 } }, 'inbox.png'],
  ['email', { name: '', viewport: { width: 1280, height: 920 } }, 'email.png'],
  ['plan', { name: '', viewport: { width: 1280, height: 1000 } }, 'plan.png'],
  ['second-plan', { name: '', viewport: { width: 1280, height: 940 } }, 'second-plan.png'],
  ['review', { name: '', viewport: { width: 1280, height: 920 } }, 'review.png'],
  ['run', { name: '', viewport: { width: 1280, height: 800 }, colorScheme: 'dark' }, 'run.png'],
  ['tool', { name: '', viewport: { width: 390, height: 760 }, colorScheme: 'dark' }, 'phone.png'],
];

const HOOK_SECRET = 'secret-of-the-hooks';

const images = path.join(import.meta.dirname, '..', 'docs', 'images');
const [into, ...only] = process.argv.slice(2);
const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-images-'));
const bundle = path.join(folder, 'workflow-bundle.js');
await writeFile(bundle, (await bundleWorkflows()).code);
const project = path.join(folder, 'storefront');
await mkdir(project);
await writeFile(
  path.join(project, 'mandate.rules.yaml'),
  withVersion('wait: 1s\ndeny: [skip-checks]\nask: [publish, npm run release, { tool: github/create_issue }]\n'),
);
const binary = await ensureTemporal({
  env: process.env,
  cacheFolder: getCacheFolder(process.env),
  onProgress: (line) => void process.stderr.write(`${line}\n`),
});
const temporal = await startTemporalServer({
  binary: binary.path,
  dataFile: path.join(folder, 'temporal.db'),
  namespaces: ['default'],
  uiPort: null,
  searchAttributes: SEARCH_ATTRIBUTES,
});
const github = await startFakeGitHub();
const world = await openMandate({ address: temporal.address, namespace: 'default', bundle }, { env: github.env });
const { store, client } = world;
const artifacts = createArtifactStore(path.join(world.config.dataFolder, 'artifacts'));
const operators = [{ id: 'ana' }];
const server = await startPageServer(
  {
    store,
    mandate: createMandate(client),
    cancelStandingApproval: (id: string) => cancelStandingRequest(client, id),
    operators,
    auditors: undefined,
    artifacts,
    calls: createCallsOn(world),
    agentCalls: { hookSecret: HOOK_SECRET, user: 'ana' },
  },
  '127.0.0.1',
  0,
);
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] });
try {
  await fillHistory(store, project);
  const screens: Record<string, string> = {
    ...(await fillPage(world)),
    ...(await makeAgentCalls()),
    ...(await fillCalls(world, folder)),
    review: await askForReview(),
    plan: await askForPlan('triage'),
    'second-plan': await askForPlan('cleanup'),
    'plan-after-recheck': await askForPlan('release'),
    'revised-plan': await askForPlan('migration'),
  };
  await spreadAges(world);
  // A corrected call must stay younger than its draft.
  Object.assign(screens, await fillOperations(world));
  if (into === undefined) {
    for (const [screen, look, file] of SHOWN) await take(browser, look, { [file]: screens[screen] ?? '/' }, images);
  } else {
    await takeEachLook({ ...screens, ...(await fillLaptops(store)) }, into);
    const time = new Date().toISOString();
    await store.globalStops.stopEverything({ orderId: 'stop', by: 'ana', reason: 'A key has leaked', time });
    await takeEachLook({ stopped: '/stop', 'stopped-overview': '/overview' }, into);
  }
} finally {
  await browser.close();
  await server.close();
  await world.stop();
  await github.close();
  await temporal.stop();
  await rm(folder, { recursive: true, force: true });
}

async function takeEachLook(screens: Readonly<Record<string, string>>, to: string): Promise<void> {
  const shown = Object.entries(screens).filter(([screen]) => only.length === 0 || only.includes(screen));
  for (const { name, ...look } of shown.length === 0 ? [] : LOOKS) {
    const files = shown.map(([screen, at]) => [`${screen}-${name}.png`, at]);
    await take(browser, look, Object.fromEntries(files) as Record<string, string>, to, true);
  }
}

/** Makes the calls of a session of Claude Code. Returns the paths of its screens. */
async function makeAgentCalls(): Promise<Readonly<Record<string, string>>> {
  const commands = ['git commit --no-verify -m wip', 'npm test', 'npm publish --access public'];
  const issue = { owner: 'kestrel', repo: 'storefront', title: 'Totals are not rounded', labels: ['bug'] };
  for (const call of [
    ...commands.map((command) => ({ tool_name: 'Bash', tool_input: { command } })),
    { tool_name: 'mcp__github__create_issue', tool_input: issue },
  ]) {
    await fetch(`http://127.0.0.1:${server.port}/agent-calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${HOOK_SECRET}`, 'X-Agent-Client': 'claude' },
      body: JSON.stringify({
        session_id: '3f2a1b9c-7d4e-4c11-9a55-0c2d8e6f7a10',
        cwd: project,
        ...call,
      }),
    });
  }
  const [request, mcp] = await store.requests
    .listInbox({ who: 'ana', limit: 100 })
    .then((rows) => rows.filter(({ kind }) => kind === TOOL_CALL));
  // The hook has given up after a second, but the pictures show an agent that is still waiting.
  await store.agentSessions.beginWait(
    'claude/waiting',
    request?.requestId ?? '',
    new Date(Date.now() + 290_000).toISOString(),
  );
  const session = '/sessions/claude/3f2a1b9c-7d4e-4c11-9a55-0c2d8e6f7a10';
  return {
    call: `/requests/${request?.requestId ?? ''}`,
    mcp: `/requests/${mcp?.requestId ?? ''}`,
    sessions: '/sessions',
    session,
  };
}

/** Asks for the review of a recorded change, and returns the path of its request. */
async function askForReview(): Promise<string> {
  const stage = await new RecordedStage(store, world.config.dataFolder).start();
  await stage.work();
  const { request } = await stage.change(CART_DIFF);
  const { requestId } = await createMandate(client).ask(request);
  await stage.record('proposal.accepted', { draftId: requestId });
  return `/requests/${requestId}`;
}

async function askForPlan(requestId: RecordedName): Promise<string> {
  await createMandate(client).ask(await prepareRecordedPlan(store, requestId, requestId), { requestId });
  return `/requests/${requestId}`;
}

async function take(
  from: Browser,
  look: BrowserContextOptions,
  files: Readonly<Record<string, string>>,
  to: string,
  fullPage = false,
): Promise<void> {
  const context = await from.newContext(look);
  const page = await context.newPage();
  // The machine may be busy with other work.
  page.setDefaultTimeout(300_000);
  const url = `http://127.0.0.1:${server.port}`;
  await page.goto(`${url}/sign-in#${await createOneTimeSignInToken('ana', store)}`);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.waitForURL('**/inbox');
  for (const [file, at] of Object.entries(files)) {
    await page.goto(url + at);
    // Buttons are pale while the page appears.
    await page.evaluate('document.getAnimations().forEach((each) => each.finish())');
    await page.evaluate('document.fonts.ready.then(() => undefined)');
    await page.screenshot({ path: path.join(to, file), fullPage });
    process.stdout.write(`${file}\n`);
  }
  await context.close();
}
