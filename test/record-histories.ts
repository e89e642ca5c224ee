// Records the histories that test/replay.test.ts replays, on a real server: `npm run record-histories`, or with names of
// paths after `--` only those.
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';
import { formatHistory } from '../src/testing/history-json.ts';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';
import { startImpatientServer } from './support/impatient-server.ts';
import { MAIL_SECRET } from './support/mail-world.ts';
import { LAX_RULES, openMandate, type Mandate } from './support/open-mandate.ts';
import { startReceiver } from './support/receiver.ts';
import { PATHS } from './support/recorded/index.ts';
import type { Recorded } from './support/recorded/path.ts';
import { AGENT_FILES, AGENT_PIPELINES, AGENT_SERVERS, AGENT_WORKFLOWS } from './support/recorded/workflow-agents.ts';
import { startChatModel } from './workflows/built-in-agent/chat-model.ts';

const HISTORIES = path.join(import.meta.dirname, 'histories');
// Low enough that one path continues in a new history, and high enough that no other does.
const CONTINUES_AT = 60;
const IDENTITY = `${process.pid}@${os.hostname()}`;

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PATHS);
const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-record-'));
const bundle = path.join(folder, 'workflow-bundle.js');
await writeFile(bundle, (await bundleWorkflows()).code);
const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
const binary = await ensureTemporal({
  env: process.env,
  cacheFolder: getCacheFolder(process.env),
  onProgress,
});
const server = await startImpatientServer(binary.path, CONTINUES_AT);
const receiver = await startReceiver();
const model = await startChatModel();
const config = path.join(folder, 'config.json');
await writeFile(
  config,
  JSON.stringify({
    approvals: { rules: LAX_RULES },
    workflows: AGENT_WORKFLOWS,
    model: model.settings,
    mcp: AGENT_SERVERS,
    pipelines: AGENT_PIPELINES,
  }),
);
for (const [name, text] of Object.entries(AGENT_FILES)) await writeFile(path.join(folder, name), text);
const env = {
  ...receiver.env,
  MANDATE_CONFIG: config,
  MANDATE_NOTIFY_WEBHOOKS: `ops ${receiver.url}/ok,down ${receiver.url}/answer/503`,
  MANDATE_MAIL_SECRET: MAIL_SECRET,
  MANDATE_NOTIFY_SECRET: receiver.env['MANDATE_WEBHOOK_SECRET'] ?? '',
};
const mandate = await openMandate({ address: server.address, namespace: 'default', bundle }, { env });
try {
  await mkdir(HISTORIES, { recursive: true });
  for (const name of names) await record(name);
} finally {
  await mandate.stop();
  await receiver.close();
  model.close();
  await server.stop();
  await rm(folder, { recursive: true });
}

async function record(name: string): Promise<void> {
  const drive = PATHS[name];
  if (drive === undefined) throw new Error(`There is no path "${name}"; known: ${Object.keys(PATHS).join(', ')}.`);
  const recorded = await drive({ mandate, receiver, model, continuesAt: CONTINUES_AT });
  for (const file of await readdir(HISTORIES)) {
    if (file.startsWith(`${name}.`)) await rm(path.join(HISTORIES, file));
  }
  for (const [index, each] of recorded.entries()) {
    const { type, text } = await historyOf(mandate, each);
    const file = `${name}.${index + 1}-${type}.json`;
    await writeFile(path.join(HISTORIES, file), text);
    process.stdout.write(`${file}\n`);
  }
}

async function historyOf(
  { client }: Mandate,
  { workflowId, runId }: Recorded,
): Promise<{ type: string; text: string }> {
  const handle = client.workflow.getHandle(workflowId, runId);
  const { type } = await handle.describe();
  return { type, text: formatHistory(await handle.fetchHistory(), withoutMachine) };
}

/** Removes details of the machine, which a replay does not need. */
function withoutMachine(key: string, value: unknown): unknown {
  if (key === 'identity') return 'recorder';
  if (key === 'stackTrace') return undefined;
  if (typeof value !== 'string') return value;
  // A worker's sticky queue is named after its identity.
  if (key === 'name' && value.startsWith(IDENTITY)) return value.replace(IDENTITY, 'recorder');
  const plain = key === 'data' ? Buffer.from(value, 'base64').toString() : value;
  // So is an executor's own task queue, which reaches the workflow in a result.
  if (plain.includes(`/${IDENTITY}/`)) {
    const renamed = plain.replaceAll(`/${IDENTITY}/`, '/recorder/');
    return withoutMachine(key, key === 'data' ? Buffer.from(renamed).toString('base64') : renamed);
  }
  for (const trace of [os.hostname(), process.cwd(), os.homedir()]) {
    if (!asWord(trace).test(plain)) continue;
    if (key !== 'data') return withoutMachine(key, value.replaceAll(asWord(trace), 'recorder'));
    throw new Error(`A payload names this machine (${trace}): ${plain.slice(0, 300)}`);
  }
  return value;
}

/** Matches whole words, because a short name can be part of a random id. */
function asWord(text: string): RegExp {
  return new RegExp(`(?<![\\w-])${text.replaceAll(/[^\w]/g, '\\$&')}(?![\\w-])`, 'g');
}
