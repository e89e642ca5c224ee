import type { Config } from '../../config/config.ts';
import type { TemporalEnvironment } from '../../dev/environment.ts';
import { describeMovedPorts, readSavedPorts, reserveStablePorts, retryIfPortTaken } from '../../dev/stable-ports.ts';
import type { ServedRequest } from '../../server/routes.ts';
import { printToStderr } from '../output.ts';
import { startApproverPage, type RunningPage } from './serve.ts';

/** Starts the web UI of `mandate dev`, on the same port as last time unless that's taken. */
export async function startLocalPage(
  environment: TemporalEnvironment,
  config: Config,
  onServed: (request: ServedRequest) => void,
): Promise<RunningPage> {
  const { dataFolder } = config;
  const before = await readSavedPorts(dataFolder);
  try {
    return await retryIfPortTaken(async () => {
      const { page: port } = await reserveStablePorts(dataFolder, ['page']);
      return startApproverPage(environment, config, { host: '127.0.0.1', port }, onServed);
    });
  } finally {
    for (const line of await describeMovedPorts(dataFolder, before)) printToStderr(line);
  }
}
