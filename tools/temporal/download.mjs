// Downloads the Temporal CLI with Temporal's SDK: node download.mjs <folder> <version, such as v1.8.2>.
// The SDK waits without limit for a server or a proxy that does not answer, so this is a process that can be ended.
import { EnvHttpProxyAgent, request } from 'undici';

const ANSWERS_WITHIN_MS = 3_000;

function giveUp(cause) {
  process.stderr.write(`temporal.download cannot be reached: ${cause}\n`);
  process.exit(1);
}

function describeError({ message, code }) {
  const [, status] = /^Proxy response \((\d+)\)/.exec(message) ?? [];
  // The error for a host with several addresses has only a code.
  return status === undefined ? message || code : `the proxy answered ${status}`;
}

const timer = setTimeout(giveUp, ANSWERS_WITHIN_MS, `no answer within ${ANSWERS_WITHIN_MS / 1_000} s`);
try {
  await request('https://temporal.download', { method: 'HEAD', dispatcher: new EnvHttpProxyAgent() });
} catch (error) {
  giveUp(describeError(error));
}
clearTimeout(timer);

const { TestWorkflowEnvironment } = await import('@temporalio/testing');
const [downloadDir, version] = process.argv.slice(2);
const executable = { type: 'cached-download', downloadDir, version };
const environment = await TestWorkflowEnvironment.createLocal({ server: { executable } });
await environment.teardown();
// Connections of the first request may still be open.
process.exit();
