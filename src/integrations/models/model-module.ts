// Only imports types from the AI SDK, so a worker can check its modules when it starts.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { LanguageModel as ModelOrName } from 'ai';
import { importUserModule } from '../../lib/own-package.ts';
import { isRecord } from '../../values/own-value.ts';
import { errorMessage } from '../../contract/text.ts';

export type LanguageModel = Exclude<ModelOrName, string>;

const INTERFACE_VERSIONS: readonly unknown[] = ['v2', 'v3'];

/** Returns the model that a module exports. Throws an error that says how to correct the module. */
export async function loadModelModule(module: string): Promise<LanguageModel> {
  const location = module.startsWith('file:') ? fileURLToPath(module) : module;
  const refuse = (problem: string, cause?: unknown) =>
    new Error(`The model's module ${location} ${problem}`, { cause });
  if (location !== module && !existsSync(location))
    throw refuse('doesn\'t exist. Correct "module" in the configuration.');

  const { model } = await importUserModule(module).catch((error: unknown) => {
    throw refuse(`can't be loaded: ${errorMessage(error)}`, error);
  });
  // The SDK would take a string for the name of a model at Vercel's gateway.
  if (!isRecord(model) || typeof model['doGenerate'] !== 'function' || typeof model['modelId'] !== 'string')
    throw refuse("must export a language model of the AI SDK, as in: export const model = mistral('NAME')");
  if (!INTERFACE_VERSIONS.includes(model['specificationVersion']) || typeof model['provider'] !== 'string')
    throw refuse("exports a model for another version of the AI SDK. Use the provider's package for version 6.");
  return model as unknown as LanguageModel;
}
