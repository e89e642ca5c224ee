import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { inject, it } from 'vitest';
import type { Report } from '../../soak/report.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
// Longer than the soak's own limit, so that it can say where it hangs.
const TIMEOUT_MS = 1_800_000;

// Where Temporal has no copies of their restrictions, restricted agents do pay.
const RESTORED = [
  { temporal: 'old', hasGap: true, hasPaid: true },
  { temporal: 'lost', hasGap: true, hasPaid: true },
  { temporal: 'current', hasGap: false, hasPaid: false },
];

export function checkSoak(store: 'sqlite' | 'postgresql', restores: 1 | 3): void {
  it(
    `finds every book balanced after kills, pauses, resets, outages and restores (${store}, ${restores})`,
    { timeout: TIMEOUT_MS },
    async ({ expect, skip }) => {
      // postgres-notice.ts reports a missing server.
      if (store === 'postgresql' && (inject('postgresqlTemplate') as string | undefined) === undefined) skip();
      const options = [
        '--minutes',
        '0.4',
        '--dispatches',
        '6',
        '--restores',
        String(restores),
        '--seed',
        'ci',
        '--json',
      ];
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
          'outages of a web server',
          'pollers killed',
          "user's workers killed",
        ]),
      );
      const restored = report.restores.map(({ temporal, gap, restricted }) => ({
        temporal,
        hasGap: gap !== undefined,
        hasPaid: restricted.some(({ hasPaid }) => hasPaid),
      }));
      expect(restored).toEqual(RESTORED.slice(0, restores));
      expect(Object.keys(report.jobs.ends)).toEqual(['denied', 'done', 'rejected']);
      expect(Object.keys(report.jobs.decisions)).toEqual(
        expect.arrayContaining(['approve', 'approve, warned', 'reject', 'reject, warned']),
      );
      expect(Object.keys(report.chats.delivered)).toEqual(expect.arrayContaining(['done', 'rejected']));
      expect(report.chats.votes['reject, warned']).toBeGreaterThan(0);
      expect(report.chats.paidAfterChange).toBeGreaterThan(0);
      // The soak repeats these two sorts of chat after the disturbances, if kills have spoiled them.
      expect(report.chats.paidAfterRefusal).toBeGreaterThan(0);
      expect(report.chats.withdrawals['withdrawn']).toBeGreaterThan(0);
      // An outage waits until a call of each sort is in place, so none of these depends on timing.
      for (const [what, count] of Object.entries(report.outages)) expect(count, `outages.${what}`).toBeGreaterThan(0);
      expect(Object.keys(report.runs.ends)).toEqual(
        expect.arrayContaining([
          'kills, completed',
          'old, completed',
          'plan, kills, completed',
          'plan, old, completed',
          'replan, kills, completed',
          'replan, old, completed',
          ...(restores === 3 ? ['replan, current, completed', 'replan, current, failed'] : []),
        ]),
      );
      expect(report.runs.covered).toBeGreaterThan(0);
      expect(report.runs.replanned).toBeGreaterThan(0);
      // After the restore, the model rewords a step that already ran.
      expect(report.runs.decisions['reject, warned']).toBeGreaterThan(0);
      expect(Object.keys(report.invoices.ends)).toEqual(expect.arrayContaining(['kills, completed', 'old, key_used']));
      expect(Object.keys(report.customers.ends)).toEqual(
        expect.arrayContaining(['crm/close, completed', 'web/close, completed']),
      );
      expect(report.wages.runs).toBeGreaterThanOrEqual(20);
      expect(report.wages.paid).toBeGreaterThan(0);
      expect(report.wages.repeats['reject']).toBeGreaterThan(0);
      // This agent starts after a gap was closed.
      expect((report.jobs.unasked['payer-current'] ?? 0) > 0).toBe(restores === 3);
    },
  );
}
