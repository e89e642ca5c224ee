import { DISABLE_ALL, PROMPT, type CheckAdapter } from '../shared/check.ts';

export const check: CheckAdapter = {
  offSwitch: {
    inProject: ['.github/copilot/settings.local.json', '.github/copilot/settings.json'],
    ofUser: ['settings.json', 'config.json'],
    ...DISABLE_ALL,
  },
  describeSession({ url }) {
    const provider = { COPILOT_PROVIDER_TYPE: 'openai', COPILOT_PROVIDER_WIRE_API: 'completions' };
    return {
      args: ['--no-auto-update', '--allow-tool=shell(echo)', '--prompt', PROMPT],
      env: { ...provider, COPILOT_OFFLINE: 'true', COPILOT_PROVIDER_BASE_URL: `${url}/v1`, COPILOT_MODEL: 'gpt-5.5' },
    };
  },
};
