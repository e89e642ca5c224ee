import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { findKeyVariable, findRequiredKey, ModelSettings } from '../../src/contract/agent/model.ts';
import { summarizeIssues } from '../../src/contract/issues.ts';
import { loadModelModule } from '../../src/integrations/models/model-module.ts';

const url = 'http://localhost:11434/v1';

function explain(written: unknown): string {
  const { error } = ModelSettings.safeParse(written);
  return error ? summarizeIssues(error, written) : 'valid';
}

describe("a model's settings", () => {
  it('have a short form, whose name may contain slashes', () => {
    const name = 'arn:aws:bedrock:eu-west-3:123456789012:application-inference-profile/abc';

    expect(ModelSettings.parse(`bedrock/${name}`)).toEqual({ provider: 'bedrock', name, maxTokens: 2_000_000 });
  });

  it.each([
    ['claude-sonnet-5', /^write anthropic\/NAME, .*, given "claude-sonnet-5"$/],
    ['anthropic/', /^write anthropic\/NAME/],
    [5, /^write anthropic\/NAME/],
    [{ url }, /^name: is missing/],
    [{ name: 'x' }, /^provider: is missing/],
    [{ provider: 'antropic', name: 'x' }, /^provider: .*did you mean anthropic\?/],
    [{ name: 'x', url: 'localhost:11434' }, /^url: must be an address such as/],
    [{ module: './model.mjs', url }, /^url: has no effect with "module"/],
    [{ name: 'x', url, baseUrl: url }, /^baseUrl: unknown field/],
    [{ name: 'x', url, maxOutputTokens: 0 }, /^maxOutputTokens: must be at least 1/],
    [{ name: 'x', url, apiKey: '${MANDATE_DRAFT_KEYS}' }, /^apiKey: must not name a variable that Mandate/],
  ])('explain what is wrong with %j', (written, message) => {
    expect(explain(written)).toMatch(message);
  });

  it.each([{ apiKey: 'sesame' }, { url: 'http://me:sesame@localhost/v1' }, { url: `${url}?key=sesame` }])(
    "refuse %j, and don't repeat the secret",
    (written) => {
      expect(explain({ name: 'x', url, ...written })).toMatch(/^(?:apiKey|url): must (?!.*sesame)/);
    },
  );

  it.each([
    ['google/x', 'GEMINI_API_KEY', 'GEMINI_API_KEY'],
    ['bedrock/x', 'AWS_BEARER_TOKEN_BEDROCK', undefined],
    [{ provider: 'openai', name: 'x', url }, undefined, undefined],
    [{ provider: 'bedrock', name: 'x', apiKey: '${KEY}' }, 'KEY', 'KEY'],
  ])('take the key of %j from %s', (written, variable, required) => {
    const settings = ModelSettings.parse(written);

    expect([findKeyVariable(settings), findRequiredKey(settings)]).toEqual([variable, required]);
  });
});

describe("a model's module", () => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'model-module-'));
  const model = (version: string) =>
    `{ specificationVersion: '${version}', provider: 'script', modelId: 'scripted', doGenerate() {} }`;
  let count = 0;

  afterAll(() => rmSync(folder, { recursive: true }));

  function load(source: string | undefined) {
    const file = path.join(folder, `model-${++count}.mjs`);
    // Lets the module find a Mandate, so that no resolver is registered in this process.
    writeFileSync(path.join(folder, 'package.json'), '{ "name": "mandate", "exports": { "./*": "./*" } }');
    if (source !== undefined) writeFileSync(file, source);
    return loadModelModule(pathToFileURL(file).href);
  }

  it.each(['v2', 'v3'])('exports a model with the interface %s', async (version) => {
    expect(await load(`export const model = ${model(version)};`)).toMatchObject({ modelId: 'scripted' });
  });

  it.each([
    [undefined, /model-\d+\.mjs doesn't exist/],
    ['throw new Error("No licence.");', /can't be loaded: No licence\./],
    [`export default ${model('v3')};`, /must export a language model/],
    ['export const model = "openai/gpt-5.6";', /must export a language model/],
    [`export const model = ${model('v4')};`, /another version of the AI SDK/],
  ])('is refused if its source is %s', async (source, message) => {
    await expect(load(source)).rejects.toThrow(message);
  });
});
