import { KEY, PROMPT, type CheckAdapter } from '../shared/check.ts';

export const check: CheckAdapter = {
  describeSession({ version, url }) {
    const options = { baseURL: `${url}/v1`, apiKey: KEY };
    const provider = {
      doctor: { npm: '@ai-sdk/openai-compatible', options, models: { check: { tool_call: true } } },
    };
    const config = { provider, small_model: 'doctor/check', share: 'disabled' };
    // Version 2 would use its background service, which has other variables.
    const server = Number.parseInt(version) >= 2 ? ['--standalone'] : [];
    return {
      args: ['run', ...server, '--model', 'doctor/check', '--title', 'mandate doctor', PROMPT],
      env: { OPENCODE_CONFIG_CONTENT: JSON.stringify(config), OPENCODE_DISABLE_AUTOUPDATE: '1' },
    };
  },
};
