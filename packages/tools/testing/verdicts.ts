import type { JudgedCall, Verdict } from './types.ts';

export type Ruling = Exclude<Verdict, string>;
export type Choice = (call: JudgedCall) => Verdict | undefined;

const VERDICTS: readonly unknown[] = ['allow', 'ask', 'deny'];

/** Returns the verdict of the latest choice that has one. Without one a call asks, as it does if no line matches. */
export function findRuling(choices: readonly Choice[], call: JudgedCall): Ruling {
  for (const choose of choices.toReversed()) {
    const chosen = choose(structuredClone(call));
    if (chosen === undefined) continue;
    const ruling = typeof chosen === 'string' ? { verdict: chosen } : chosen;
    if (VERDICTS.includes(ruling?.verdict)) return ruling;
    const given = typeof Object(chosen).then === 'function' ? 'a promise' : JSON.stringify(chosen);
    throw new TypeError(`The verdict for ${call.tool} is ${given}. Return "allow", "ask", "deny" or undefined.`);
  }
  return { verdict: 'ask' };
}

export function chooseFor(tool: string | undefined, ruling: Ruling): Choice {
  if (tool !== undefined && typeof tool !== 'string')
    throw new TypeError(`${ruling.verdict} takes the name of a tool. To choose by a function, use judge.`);
  return (call) => (tool === undefined || tool === call.tool ? ruling : undefined);
}
