import { ServiceError, type ClientOptions } from '@temporalio/client';
import { loadClientConnectConfig, type ClientConnectConfig } from '@temporalio/envconfig';
import { createDataConverter } from 'mandate-tools/encryption';

/** Reads MANDATE_PAYLOAD_KEYS, TEMPORAL_ADDRESS and Temporal's other variables. Use the same values as Mandate. */
export function loadSettings(): ClientConnectConfig & Pick<ClientOptions, 'dataConverter'> {
  const { connectionOptions, namespace } = loadClientConnectConfig();
  return { connectionOptions, namespace, dataConverter: createDataConverter() };
}

export function exitWithError(error: Error): never {
  const reason = error instanceof ServiceError && error.cause instanceof Error ? `: ${error.cause.message}` : '';
  console.error(error.message + reason);
  process.exit(1);
}
