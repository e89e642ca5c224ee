import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { until } from '../../support/until.ts';

/** A program in a terminal. Clients redraw single characters, so only an emulator knows what is on the screen. */
export interface Screen {
  waitFor(text: string | RegExp): Promise<void>;
  /** Presses keys, by their names in tmux, until a condition holds. Clients ignore keys right after a question appears. */
  press(keys: readonly string[], isDone: () => boolean): Promise<void>;
  shows(text: string | RegExp): boolean;
  hasEnded(): boolean;
  close(): void;
}

export const HAS_TMUX = spawnSync('tmux', ['-V']).status === 0;

const PRESS_EVERY_MS = 2_000;

export function openScreen(command: readonly string[], cwd: string, env: Record<string, string | undefined>): Screen {
  const name = `mandate-${randomUUID()}`;
  const tmux = (...args: readonly string[]) =>
    spawnSync('tmux', ['-L', name, '-f', '/dev/null', ...args], { cwd, env, encoding: 'utf8' });
  const read = (): string => tmux('capture-pane', '-p').stdout;
  const shows = (text: string | RegExp): boolean =>
    typeof text === 'string' ? read().includes(text) : text.test(read());
  async function waitUntil(what: string, isDone: () => boolean): Promise<void> {
    await until(what, isDone, 60).catch((cause: unknown) => {
      throw new Error(`Waited for ${what}. The screen shows:\n${read()}`, { cause });
    });
  }

  tmux('new-session', '-d', '-x', '160', '-y', '50', ...command);
  return {
    shows,
    waitFor: (text) => waitUntil(String(text), () => shows(text)),
    async press(keys, isDone) {
      const timer = setInterval(() => isDone() || tmux('send-keys', ...keys), PRESS_EVERY_MS);
      await waitUntil(`the effect of ${keys.join(' ')}`, isDone).finally(() => clearInterval(timer));
    },
    hasEnded: () => tmux('has-session').status !== 0,
    close: () => void tmux('kill-server'),
  };
}
