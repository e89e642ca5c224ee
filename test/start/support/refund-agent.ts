import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';

export const REFUND_PROGRAM = fileURLToPath(new URL('../agents/refund.mjs', import.meta.url));

export interface RefundAgent {
  /** Calls the tool in a new process. Returns `{ paid }`, or the `status` and `message` of the error. */
  refund(order: string, amount: number, options?: { readonly waitSeconds: number }): Promise<unknown>;
  listPaid(): string[];
}

/** An agent whose bank pays every refund that reaches it, so only Mandate can prevent a second payment. */
export function createRefundAgent(folder: string, env: NodeJS.ProcessEnv, program = REFUND_PROGRAM): RefundAgent {
  const bank = path.join(folder, 'bank.txt');
  writeFileSync(bank, '', { flag: 'a' });
  return {
    async refund(order, amount, options) {
      const call = JSON.stringify({ bank, input: { order, amount }, ...options });
      const child = execa(process.execPath, [program, call], { env, extendEnv: false, reject: false });
      onTestFinished(() => void child.kill());
      const { failed, stdout, stderr } = await child;
      return failed ? { crashed: stderr } : JSON.parse(stdout);
    },
    listPaid: () => readFileSync(bank, 'utf8').split('\n').filter(Boolean),
  };
}
