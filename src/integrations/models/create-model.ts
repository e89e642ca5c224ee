// Each provider's package is loaded when it's first needed.
import { wrapLanguageModel } from 'ai';
import {
  findKeyVariable,
  findRequiredKey,
  type ModelSettings,
  type ModelVariables,
} from '../../contract/agent/model.ts';
import type { ModelRequest } from '../../contract/agent/model-call.ts';
import { ownValue } from '../../values/own-value.ts';
import { ModelFailure } from './model-failure.ts';
import { fetchForModel } from './model-fetch.ts';
import { loadModelModule, type LanguageModel } from './model-module.ts';

// Without a key, a provider's package would read its usual one from the environment, and send that to any `url`.
const NO_KEY = 'none';

export interface ModelAccess {
  readonly variables: ModelVariables;
  readonly tools: ModelRequest['tools'];
  /** Receives the credentials that the model uses, so that they can be redacted. */
  readonly secrets: string[];
}

export async function createModel(settings: ModelSettings, access: ModelAccess): Promise<LanguageModel> {
  const { provider, name = '', url, module } = settings;
  const { variables, tools, secrets } = access;
  if (module !== undefined)
    return loadModelModule(module).catch(({ message }: Error) =>
      Promise.reject(new ModelFailure('permanent', message)),
    );

  const key = readKey(settings, variables);
  if (key !== undefined) secrets.push(key);
  const toOptions = (baseURL = url) => ({ fetch: fetchForModel, apiKey: key ?? NO_KEY, ...(baseURL && { baseURL }) });
  switch (provider) {
    case 'anthropic': {
      // Anthropic's own tools take the address without the version.
      const baseUrl = (url ?? variables['ANTHROPIC_BASE_URL'])?.replace(/(?:\/v1)?\/*$/, '/v1');
      return (await import('@ai-sdk/anthropic')).createAnthropic(toOptions(baseUrl))(name);
    }
    case 'openai':
      return (await import('@ai-sdk/openai')).createOpenAI(toOptions(url ?? variables['OPENAI_BASE_URL']))(name);
    case 'google':
      return createGemini(name, toOptions(), tools);
    case 'bedrock':
      return (await import('./bedrock.ts')).createBedrockModel(settings, key, access.variables, secrets);
    case undefined: {
      const { createOpenAICompatible } = await import('@ai-sdk/openai-compatible');
      // Under any other name, the SDK drops the signatures of a Gemini model at this URL.
      const options = { name: 'google', baseURL: url ?? '', fetch: fetchForModel, ...(key && { apiKey: key }) };
      return createOpenAICompatible(options)(name);
    }
  }
}

function readKey(settings: ModelSettings, variables: ModelVariables): string | undefined {
  const variable = findKeyVariable(settings);
  const key = (variable && ownValue(variables, variable)?.trim()) || undefined;
  if (key === undefined && findRequiredKey(settings) !== undefined)
    throw new ModelFailure('permanent', `The model has no key. Set ${variable}, and restart Mandate.`);
  if (key !== undefined && /[^ -~]/.test(key))
    throw new ModelFailure(
      'permanent',
      `${variable} has a character that no key has. Correct it, and restart Mandate.`,
    );
  return key;
}

/** The SDK converts each schema to a subset of OpenAPI that many tools don't fit, so this sends the tools itself. */
async function createGemini(name: string, options: object, tools: ModelRequest['tools']): Promise<LanguageModel> {
  const { createGoogleGenerativeAI } = await import('@ai-sdk/google');
  const functionDeclarations = tools.map(({ parameters, ...tool }) => ({ ...tool, parametersJsonSchema: parameters }));
  const added = tools.length > 0 ? { tools: [{ functionDeclarations }] } : {};
  const google = createGoogleGenerativeAI({
    ...options,
    fetch: (to, init) =>
      fetchForModel(to, { ...init, body: JSON.stringify({ ...JSON.parse(init?.body as string), ...added }) }),
  });
  return wrapLanguageModel({
    model: google(name),
    middleware: { specificationVersion: 'v3', transformParams: async ({ params }) => ({ ...params, tools: [] }) },
  });
}
