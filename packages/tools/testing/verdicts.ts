import type { JudgedCall, Verdict } from './types.ts';

export type Ruling = Exclude<Verdict, string>;
export type Choice = (call: JudgedCall) => Verdict | undefined;

const VERDICTS: readonly unknown[] = ['allow', 'ask', 'deny'];

/** Returns the verdict of the latest choice that has one. Without one a call asks, as it does if no line matches. */
export function findRuling(choices: readonly Choice[], call: JudgedCall): Ruling {
  for (const choose of choices.toReversed()) {
    // Jest would tell a structured clone from the test's own objects.
    const chosen = choose(JSON.parse(JSON.stringify(call)) as JudgedCall);
    if (chosen === undefined) continue;
    const ruling = typeof chosen === 'string' ? { verdict: chosen } : chosen;
    if (VERDICTS.includes(ruling?.verdict)) return checkShow(ruling);
    const given = typeof Object(chosen).then === 'function' ? 'a promise' : JSON.stringify(chosen);
    throw new TypeError(`The verdict for ${call.tool} is ${given}. Return "allow", "ask", "deny" or undefined.`);
  }
  return { verdict: 'ask' };
}

/** A path without its start would name no fact, and the test would pass although the fact has changed. */
function checkShow(ruling: Ruling): Ruling {
  const { show = [] } = ruling;
  if (Array.isArray(show) && show.every((path) => /^(?:context|input)\./.test(path))) return ruling;
  throw new TypeError(`show is ${JSON.stringify(show)}. Pass a list of paths such as "context.order.total".`);
}

export function chooseFor(tool: string | undefined, ruling: Ruling): Choice {
  if (tool !== undefined && typeof tool !== 'string')
    throw new TypeError(`${ruling.verdict} takes the name of a tool. To choose by a function, use judge.`);
  return (call) => (tool === undefined || tool === call.tool ? ruling : undefined);
}
