import { KEY, MODEL, PROMPT, type CheckAdapter } from '../shared/check.ts';

export const check: CheckAdapter = {
  describeSession: ({ url }) => ({
    // The user's default model may have an address of its own, which no variable replaces.
    args: ['--model', MODEL, '--single', PROMPT],
    env: {
      XAI_API_KEY: KEY,
      GROK_MODELS_BASE_URL: `${url}/v1`,
      GROK_MODELS_LIST_URL: `${url}/v1/models`,
      GROK_CLI_CHAT_PROXY_BASE_URL: `${url}/v1`,
      GROK_XAI_API_BASE_URL: `${url}/v1`,
      HTTPS_PROXY: url,
      GROK_DISABLE_AUTOUPDATER: '1',
      GROK_TELEMETRY_ENABLED: '0',
    },
  }),
};
