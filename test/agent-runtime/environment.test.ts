import { describe, expect, it } from 'vitest';
import { selectAgentEnvironment } from '../../src/agent-runtime/agent-user.ts';

const HOST = {
  PATH: '/bin',
  HOME: '/home/a',
  TZ: undefined,
  MODEL_KEY: 'k',
  OTHER: 'o',
  DATABASE_URL: 'postgres://',
};

describe('the environment of an agent', () => {
  it("contains only a short list of the host's variables", () => {
    expect(selectAgentEnvironment(HOST, [])).toEqual({ PATH: '/bin', HOME: '/home/a' });
  });

  it('contains the variables that the pipeline names, if the host has them', () => {
    expect(selectAgentEnvironment(HOST, ['MODEL_KEY', 'MISSING'])).toEqual({
      PATH: '/bin',
      HOME: '/home/a',
      MODEL_KEY: 'k',
    });
  });

  it.each(['MANDATE_DRAFT_KEY', 'TEMPORAL_API_KEY', 'DATABASE_URL', 'PGPASSWORD', 'mandate_data'])(
    'never contains %s',
    (name) => {
      expect(() => selectAgentEnvironment(HOST, ['MODEL_KEY', name])).toThrow(
        `Agents cannot receive the environment variable ${name}: `,
      );
    },
  );
});
