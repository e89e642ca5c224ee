import { BadConfiguration } from '../config/configuration-errors.ts';
import { quoteInvalidValue } from '../values/plain-text.ts';
import { GRPC, getGrpcCode } from '../lib/grpc-status.ts';

export function createUnknownNamespaceError(namespace: string, cause: unknown): BadConfiguration {
  // oxlint-disable-next-line no-restricted-properties -- Only the advice depends on it.
  const source = describeNamespaceSource(process.env);
  return new BadConfiguration(
    `Temporal namespace ${quoteInvalidValue(namespace)} not found. ${source} Correct the name, or create the ` +
      'namespace with "temporal operator namespace create --namespace NAME" and then run: mandate migrate',
    { cause },
  );
}

/** Throws BadConfiguration if the server does not know the namespace. */
export async function requireNamespace<T>(namespace: string, response: Promise<T>): Promise<T> {
  try {
    return await response;
  } catch (error) {
    if (getGrpcCode(error) === GRPC.NOT_FOUND) throw createUnknownNamespaceError(namespace, error);
    throw error;
  }
}

function describeNamespaceSource({
  TEMPORAL_NAMESPACE: given = '',
  TEMPORAL_PROFILE: profile = '',
}: NodeJS.ProcessEnv): string {
  if (given !== '') return 'The name is set by TEMPORAL_NAMESPACE.';
  if (profile !== '') return `The name is set by the profile ${quoteInvalidValue(profile)} in TEMPORAL_PROFILE.`;
  return "The name is the default or from Temporal's configuration file. Set another name with TEMPORAL_NAMESPACE.";
}
