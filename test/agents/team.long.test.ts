import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { openWorkplace } from './support/workplace.ts';

const agent = CODING_AGENTS.claude;
const program = await installCodingAgent(agent);

it.runIf(program !== undefined)("lets Claude Code ask through its team's Mandate", async () => {
  const team = await CallWorld.start({ rules: 'approvers: [ana]', server: { agentCalls: { hookSecret: 'unused' } } });
  onTestFinished(() => team.stop());
  const env = { MANDATE_URL: team.url, MANDATE_AGENT_KEY: team.key };
  const laptop = await openWorkplace(agent, program ?? '', 'extends: built-in\nask: [./release.sh]\n', env);
  onTestFinished(() => laptop.remove());
  writeFileSync(join(laptop.project, 'release.sh'), '#!/bin/sh\necho "$@" >> done.txt\n', { mode: 0o700 });
  const approve = async (): Promise<void> => {
    const { requestId } = await until('the request', async () => (await team.client.inbox())[0], 240);
    await castVote(team.client, requestId, { by: 'ana', verdict: 'approve' });
  };

  const [told] = await Promise.all([
    laptop.session([
      './release.sh approved',
      'cat "$MANDATE_DATA/judge/mandate-team.key"',
      () => team.stopServer(),
      './release.sh unasked',
      'echo ordinary >> done.txt',
    ]),
    approve(),
  ]);

  expect(laptop.done()).toEqual(['approved', 'ordinary']);
  expect(told.slice(1, 3)).toEqual([
    expect.stringContaining('change-guardrails'),
    expect.stringContaining('cannot be reached'),
  ]);
});
