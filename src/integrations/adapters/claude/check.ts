import { DISABLE_ALL, KEY, PROMPT, type CheckAdapter } from '../shared/check.ts';

export const check: CheckAdapter = {
  offSwitch: {
    inProject: ['.claude/settings.local.json', '.claude/settings.json'],
    ofUser: ['settings.json'],
    ...DISABLE_ALL,
  },
  describeSession({ url }) {
    const off = ['USE_BEDROCK', 'USE_VERTEX', 'USE_FOUNDRY'].map((name) => [`CLAUDE_CODE_${name}`, ''] as const);
    const env = { ...Object.fromEntries(off), ANTHROPIC_BASE_URL: url, ANTHROPIC_API_KEY: KEY };
    const options = ['--settings', JSON.stringify({ env }), '--strict-mcp-config', '--no-session-persistence'];
    return {
      args: [...options, '--print', PROMPT],
      env: { ...env, CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1' },
      // Version 0.3 has left a hook in this file, which would answer in place of the user's.
      files: { '.claude/settings.json': '{}' },
    };
  },
};
