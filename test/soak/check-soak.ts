import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { inject, it } from 'vitest';
import type { Report } from '../../soak/report.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
// Longer than the soak's own limit, so that it can say where it hangs.
const TIMEOUT_MS = 1_800_000;

export function checkSoak(store: 'sqlite' | 'postgresql'): void {
  it(
    `finds every book balanced after kills, pauses, resets and three restores (${store})`,
    { timeout: TIMEOUT_MS },
    async ({ expect, skip }) => {
      // postgres-notice.ts reports a missing server.
      if (store === 'postgresql' && (inject('postgresqlTemplate') as string | undefined) === undefined) skip();
      const options = ['--minutes', '0.4', '--dispatches', '6', '--seed', 'ci', '--json'];
      if (store === 'postgresql') options.push('--postgres');

      const soak = await execa(process.execPath, ['--import', 'tsx', 'soak/main.ts', ...options], {
        cwd: ROOT,
        reject: false,
      });

      expect(soak.stdout, `The soak has no report: ${soak.stderr.slice(-1_500)}`).not.toBe('');
      const report = JSON.parse(soak.stdout) as Report;
      expect(soak.exitCode, `${JSON.stringify(report.faults)}\n${soak.stderr}`).toBe(0);
      expect(report).toMatchObject({ store, ok: true, doubleEffects: 0, lost: 0, ledger: { ok: true }, faults: [] });
      expect(report.dispatches).toBeGreaterThan(0);
      expect(Object.keys(report.disturbances)).toEqual(
        expect.arrayContaining([
          'executors killed',
          'workers killed',
          'servers killed',
          'servers frozen',
          'pollers killed',
        ]),
      );
      expect(report.restores.map(({ temporal, gap }) => [temporal, gap !== undefined])).toEqual([
        ['old', true],
        ['lost', true],
        ['current', false],
      ]);
      // Where Temporal has no copies, the same agents do pay.
      expect(report.restores.map(({ restricted }) => restricted.some(({ hasPaid }) => hasPaid))).toEqual([
        true,
        true,
        false,
      ]);
      expect(Object.keys(report.jobs.ends)).toEqual(['denied', 'done', 'rejected']);
      expect(Object.keys(report.jobs.decisions)).toEqual(
        expect.arrayContaining(['approve', 'approve, warned', 'reject', 'reject, warned']),
      );
      expect(Object.keys(report.chats.delivered)).toEqual(expect.arrayContaining(['done', 'rejected']));
      expect(report.chats.votes['reject, warned']).toBeGreaterThan(0);
      expect(report.chats.paidAfterChange).toBeGreaterThan(0);
      // This agent starts after a gap was closed.
      expect(report.jobs.unasked['payer-current']).toBeGreaterThan(0);
    },
  );
}
