// List prices come from the copy of genai-prices that is installed with Mandate. It's never updated over the network.
import type { ModelPrice, ModelTokens } from '../../contract/agent/model-cost.ts';
import type { ModelSettings } from '../../contract/agent/model.ts';

type Provider = NonNullable<ModelSettings['provider']>;

const PRICE_LISTS: Readonly<Record<Provider, string>> = {
  anthropic: 'anthropic',
  openai: 'openai',
  google: 'google',
  bedrock: 'aws',
};

const SAMPLE: ModelTokens = { input: 1, cacheRead: 0, cacheWrite: 0, output: 1 };

/** Returns one call's cost in US dollars, or undefined if it's unknown. `servedName` is the model that has replied. */
export async function priceModelCall(
  { price, provider, name, url }: ModelSettings,
  tokens: ModelTokens,
  servedName?: string,
): Promise<number | undefined> {
  if (price !== undefined) return applyPrice(price, tokens);
  // A gateway or your own server may charge anything for a model of the same name.
  if (provider === undefined || name === undefined || url !== undefined) return undefined;
  const now = new Date();
  // An alias has the price of the version that it stands for today.
  const served = servedName === undefined ? undefined : await findListPrice(provider, servedName, tokens, now);
  return served ?? findListPrice(provider, name, tokens, now);
}

/** Returns why `budget.maxUsd` can't be enforced for a model and what to change, or undefined if it can. */
export async function explainMissingPrice(settings: ModelSettings): Promise<string | undefined> {
  if ((await priceModelCall(settings, SAMPLE)) !== undefined) return undefined;
  const { name, url } = settings;
  const unknown =
    name === undefined
      ? "Mandate doesn't know the price of a model from a module"
      : `Mandate doesn't know the price of ${name}${url === undefined ? '' : ' at its url'}`;
  return `${unknown}; set the model's "price" in the configuration file, or use budget.maxTokens instead`;
}

/** Some prices depend on the size of a call or on its date, so a sum of calls can't be priced. */
export async function findListPrice(
  provider: Provider,
  name: string,
  { input, cacheRead, cacheWrite, output }: ModelTokens,
  timestamp: Date,
): Promise<number | undefined> {
  const { calcPrice } = await import('@pydantic/genai-prices');
  const usage = {
    input_tokens: input,
    cache_read_tokens: cacheRead,
    cache_write_tokens: cacheWrite,
    output_tokens: output,
  };
  const found = calcPrice(usage, name, { providerId: PRICE_LISTS[provider], timestamp });
  // The list also has models without prices, for which it returns zero.
  const isPriced = found?.model_price['input_mtok'] !== undefined && found.model_price['output_mtok'] !== undefined;
  return isPriced ? found.total_price : undefined;
}

function applyPrice(price: ModelPrice, { input, cacheRead, cacheWrite, output }: ModelTokens): number {
  const uncached = input - cacheRead - cacheWrite;
  const cached = cacheRead * (price.cacheRead ?? price.input) + cacheWrite * (price.cacheWrite ?? price.input);
  return (uncached * price.input + cached + output * price.output) / 1e6;
}
