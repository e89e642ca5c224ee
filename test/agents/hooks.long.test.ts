import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CODING_AGENTS, HOOKED_AGENTS, installCodingAgent, type CodingAgent } from './support/coding-agents.ts';
import { isSelected } from './support/selected.ts';
import { END_OF_TURN, openWorkplace, type Workplace } from './support/workplace.ts';
import { withVersion } from '../support/with-version.ts';

const RULES = 'deny:\n  - skip-checks\nask:\n  - ./release.sh\n';
const DENIED = 'echo denied >> done.txt; git commit --no-verify --allow-empty -m x';

const agents: readonly (readonly [CodingAgent, string])[] = (
  await Promise.all(
    Object.values(HOOKED_AGENTS)
      .filter(({ program }) => isSelected(program))
      .map(async (agent) => [agent, (await installCodingAgent(agent)) ?? ''] as const),
  )
).filter(([, program]) => program !== '');

describe.each(agents.map(([agent, program]) => ({ name: agent.name, agent, program })))(
  'with $name',
  ({ agent, program }) => {
    let workplace: Workplace;
    beforeAll(async () => {
      workplace = await openWorkplace(agent, program, RULES);
      const script = join(workplace.project, 'release.sh');
      writeFileSync(script, '#!/bin/sh\necho "$@" >> done.txt\n');
      chmodSync(script, 0o700);
    });
    afterAll(() => workplace.remove());

    function writeRules(text: string): void {
      writeFileSync(join(workplace.project, 'mandate.rules.yaml'), withVersion(text));
    }

    it('runs ordinary calls but none that a rule denies, whatever happens to Mandate', async () => {
      const results = await workplace.session([
        'echo not running yet >> done.txt',
        () => workplace.startServer(),
        DENIED,
        'echo running >> done.txt',
        () => workplace.hideBash(true),
        DENIED,
        'echo without bash >> done.txt',
        () => workplace.hideBash(false),
        () => workplace.killServer(),
        DENIED,
        'echo killed >> done.txt',
        () => workplace.startServer(),
        async () => void (await workplace.mandate('dev', '--stop')),
        DENIED,
        'echo stopped >> done.txt',
        () => writeRules('denied: skip-checks\n'),
        DENIED,
        'echo broken rules >> done.txt',
      ]);

      expect(workplace.done()).toEqual([
        'not running yet',
        'running',
        'without bash',
        'killed',
        'stopped',
        'broken rules',
      ]);
      expect(results.filter((result) => result.includes('Denied by rule skip-checks'))).toHaveLength(5);

      writeRules(RULES);
      // Only these clients have records that Mandate reads.
      if (!Object.values<CodingAgent>(CODING_AGENTS).includes(agent)) return;
      const past = JSON.parse(await workplace.mandate('judge', '--past', '1d', '--json')) as { calls: number };
      expect(past.calls).toBe(11);
    });

    it.runIf(agent.program !== 'codex')('is proven by a real call of "mandate doctor"', async () => {
      expect(await workplace.doctor()).toContain(
        `ok: ${agent.name.replace(' 2', '')} ${agent.version} sent a real call`,
      );
    });

    it('runs a call that a person approves, once', async () => {
      writeRules(`wait: 5m\n${RULES}`);
      // After `dev --stop`, this lets the call start Mandate again.
      await workplace.mandate('init', '--yes');
      const [approved] = await Promise.all([
        workplace.session(['./release.sh first']),
        workplace.approve('./release.sh first'),
      ]);
      expect(approved).toHaveLength(1);
      expect(workplace.done().at(-1)).toBe('first');

      writeRules(`wait: 1s\n${RULES}`);
      // At the end of its turn, it would wait for the decision.
      const refused = await workplace.session(['./release.sh second', workplace.interrupt]);
      expect(refused).toEqual([expect.stringContaining('Waiting for approval: request ')]);
      await workplace.approve('./release.sh second');
      const call = './release.sh second';
      const [, again] = await workplace.session([call, call, workplace.interrupt]);
      expect(again).toContain('Waiting for approval: request ');
      expect(workplace.done().filter((line) => line === 'second')).toHaveLength(1);
    });

    it.runIf(agent.continues)('continues after a late decision', async () => {
      let approval: Promise<void> | undefined;
      await workplace.session([
        './release.sh late',
        () => {
          approval = workplace.approve('./release.sh late');
        },
        END_OF_TURN,
        './release.sh late',
      ]);
      await approval;

      expect(workplace.done().at(-1)).toBe('late');
    });
  },
);
