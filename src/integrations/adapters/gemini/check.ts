import { KEY, PROMPT, type CheckAdapter } from '../shared/check.ts';

export const check: CheckAdapter = {
  offSwitch: {
    inProject: ['.gemini/settings.json'],
    ofUser: ['settings.json'],
    pattern: /"hooksConfig"\s*:\s*\{[^{}]*"enabled"\s*:\s*(\w+)/,
    off: 'false',
  },
  describeSession({ url }) {
    return {
      args: ['--model', 'gemini-2.5-flash', '--allowed-tools', 'run_shell_command', '--prompt', PROMPT],
      env: { GOOGLE_GEMINI_BASE_URL: url, GEMINI_API_KEY: KEY, GEMINI_CLI_TRUST_WORKSPACE: 'true' },
      files: { '.gemini/settings.json': JSON.stringify({ security: { auth: { selectedType: 'gemini-api-key' } } }) },
    };
  },
};
