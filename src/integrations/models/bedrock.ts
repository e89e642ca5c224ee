// Finds the region and the credentials as AWS's own tools do. The variables are passed in, because a worker has removed
// from its environment those that an MCP server or a kind uses too.
import { createAmazonBedrock } from '@ai-sdk/amazon-bedrock';
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { loadConfig, NODE_REGION_CONFIG_FILE_OPTIONS, NODE_REGION_CONFIG_OPTIONS } from '@smithy/core/config';
import { FetchHttpHandler } from '@smithy/fetch-http-handler';
import type { ModelSettings, ModelVariables } from '../../contract/agent/model.ts';
import { ModelFailure } from './model-failure.ts';
import { fetchForModel } from './model-fetch.ts';
import type { LanguageModel } from './model-module.ts';

type CredentialChain = ReturnType<typeof defaultProvider>;
type Credentials = Awaited<ReturnType<CredentialChain>>;

const SIGN_IN_TIMEOUT_MS = 30_000;

// A chain keeps a role's credentials until they're about to expire.
const chains = new WeakMap<ModelSettings, CredentialChain>();

/** Adds the credentials that it finds to `secrets`. */
export async function createBedrockModel(
  settings: ModelSettings,
  key: string | undefined,
  variables: ModelVariables,
  secrets: string[],
): Promise<LanguageModel> {
  const { name = '', url } = settings;
  const options = { fetch: fetchForModel, ...(url && { baseURL: url }) };
  if (key !== undefined && url !== undefined) return createAmazonBedrock({ ...options, apiKey: key })(name);
  const region = await findRegion(variables);
  if (key !== undefined) return createAmazonBedrock({ ...options, region, apiKey: key })(name);

  const { accessKeyId, secretAccessKey, sessionToken } = await findCredentials(settings, region, variables);
  secrets.push(secretAccessKey, ...(sessionToken ? [sessionToken] : []));
  const credentials = { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  // The empty key keeps the SDK from reading one from the environment.
  return createAmazonBedrock({ ...options, ...credentials, region, apiKey: '' })(name);
}

async function findRegion({ AWS_REGION, AWS_DEFAULT_REGION, AWS_PROFILE: profile }: ModelVariables): Promise<string> {
  const selectors = {
    ...NODE_REGION_CONFIG_OPTIONS,
    environmentVariableSelector: () => AWS_REGION ?? AWS_DEFAULT_REGION,
  };
  try {
    return await loadConfig(selectors, { ...NODE_REGION_CONFIG_FILE_OPTIONS, ...toFileOptions(profile) })();
  } catch {
    throw new ModelFailure('permanent', "Bedrock needs a region. Set AWS_REGION, or the AWS profile's region.");
  }
}

async function findCredentials(
  settings: ModelSettings,
  region: string,
  variables: ModelVariables,
): Promise<Credentials> {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = variables;
  const { AWS_SESSION_TOKEN: sessionToken, AWS_PROFILE: profile } = variables;
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };

  const requestHandler = new FetchHttpHandler({ customFetch: fetchForModel, requestTimeout: SIGN_IN_TIMEOUT_MS });
  const chain =
    chains.get(settings) ?? defaultProvider({ ...toFileOptions(profile), clientConfig: { requestHandler } });
  chains.set(settings, chain);
  try {
    return await chain({ callerClientConfig: { region: async () => region } });
  } catch (error) {
    throw toCredentialFailure(error as Error);
  }
}

/** Another program may renew the credentials in AWS's files, so they're read again. */
function toFileOptions(profile: string | undefined): { ignoreCache: true; profile?: string } {
  return { ignoreCache: true, ...(profile && { profile }) };
}

function toCredentialFailure(error: Error & { $fault?: string }): ModelFailure {
  const isRefused =
    error.name === 'CredentialsProviderError' || (error.$fault === 'client' && !/Throttl/.test(error.name));
  const advice = 'Set AWS_PROFILE, an access key or AWS_BEARER_TOKEN_BEDROCK, or give the machine a role.';
  const message = `Bedrock has no credentials: ${error.message.replace(/\.$/, '')}.`;
  return isRefused ? new ModelFailure('permanent', `${message} ${advice}`) : new ModelFailure('serverError', message);
}
