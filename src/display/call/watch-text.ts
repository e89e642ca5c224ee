import type { Watching } from '../../contract/agent/roster.ts';

export const WATCHED = 'watched, not governed';

/** Returns, for example, `120 calls; the rules would have denied 3 and required approval for 7`. */
export function watchText({ would }: Watching): string {
  const calls = Object.values(would).reduce((sum, count) => sum + count, 0);
  const others = [
    would.repeat > 0 && `${would.repeat} repeated an earlier call`,
    would.fail > 0 && `${would.fail} had no context`,
  ];
  const judged = `the rules would have denied ${would.deny} and required approval for ${would.ask}`;
  return [`${calls} ${calls === 1 ? 'call' : 'calls'}`, judged, ...others].filter(Boolean).join('; ');
}
