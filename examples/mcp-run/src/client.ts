import { userInfo } from 'node:os';
import { Client, Connection } from '@temporalio/client';
import { createMandate, loadPipeline } from 'mandate';
import { exitWithError, loadSettings } from './setup.ts';

async function main(): Promise<void> {
  const { connectionOptions, ...options } = loadSettings();
  const client = new Client({ ...options, connection: await Connection.connect(connectionOptions) });
  // On a team's server, the token proves who starts the run, and its owner becomes the requester.
  const mandate = createMandate(client, { token: process.env.MANDATE_TOKEN });

  const pipeline = await loadPipeline('pipeline.yaml');
  const { runId } = await mandate.start({ pipeline, requester: userInfo().username });
  console.log(`Started run ${runId}.`);

  const report = await mandate.result(runId);
  console.log(`Run ${runId}: ${report.status}`);
}

await main().catch(exitWithError);
