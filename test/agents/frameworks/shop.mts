// What the refund agents of all frameworks share. Each is a program that gets its scenario as JSON.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { z } from 'zod';

interface Scenario {
  readonly session: string;
  readonly modelUrl: string;
  readonly pause?: boolean;
  readonly resume?: boolean;
  /** What goes wrong in the tool after its effect. */
  readonly fault?: 'kill' | 'throw';
  readonly variant?: 'stream' | 'output-schema' | 'node' | 'delegate' | 'unregistered' | 'no-memory' | 'command';
  readonly repeatable?: boolean;
  readonly watch?: boolean;
  readonly isShipped?: boolean;
}

export const scenario = JSON.parse(process.argv[2] ?? '') as Scenario;
export const provider = { name: 'scripted', baseURL: `${scenario.modelUrl}/v1`, apiKey: 'made-up' };
// With a default, the arguments of the model and those of the tool differ.
export const Refund = z.object({
  order: z.string(),
  amount: z.number().max(1_000),
  currency: z.string().default('EUR'),
});
export const Receipt = z.object({ refunded: z.number() });
// A killed tool's outcome becomes unknown after this time. It also shortens the permission to start.
const timeoutSeconds = scenario.fault === 'kill' ? 5 : 600;
export const options = {
  session: scenario.session,
  pause: scenario.pause,
  repeatable: scenario.repeatable,
  watch: scenario.watch,
  context: async () => ({ isShipped: scenario.isShipped ?? false }),
  waitSeconds: 600,
  retrySeconds: 200,
  timeoutSeconds,
};
export const aborting = new AbortController();
process.on('SIGUSR2', () => aborting.abort());

export function pay({ amount }: z.output<typeof Refund>, actionId: string): z.output<typeof Receipt> {
  appendFileSync('bank', `${amount} ${actionId}\n`);
  if (scenario.fault === 'kill') process.kill(process.pid, 'SIGKILL');
  if (scenario.fault === 'throw') throw new Error('socket hang up');
  return { refunded: amount };
}

export const saveState = (text: string): void => writeFileSync('state', text);
export const readState = (): string => readFileSync('state', 'utf8');

/** Prints how a run ended. The process stays until it has nothing to do, so a call that still waits can be seen. */
export async function report(run: () => Promise<{ isPaused: boolean; parts?: unknown[] }>): Promise<void> {
  const ending = await run().catch((error: unknown) => ({ error: String(error) }));
  process.stdout.write(`${JSON.stringify(ending)}\n`);
}
