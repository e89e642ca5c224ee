import { expect, test } from 'vitest';
import * as ladders from '../../src/policy/enforcement/ladder.ts';
import type { Rung } from '../../src/policy/enforcement/ladder.ts';
import { casesOf } from './cases.ts';
import { answerOf, expected, ladderOf, Refused, type LadderFields } from './ladders.ts';

interface Op extends LadderFields {
  readonly op: string;
  readonly name: string;
  readonly steps?: number;
  readonly floor: string;
  readonly ceiling: string;
  readonly expect: unknown;
}

interface LadderCase extends LadderFields {
  readonly ops: readonly Op[];
}

test.each(casesOf('ladder') as readonly [string, LadderCase][])('%s', (_name, each) => {
  const answers = each.ops.map((op) => answerOf(() => naming(() => answerTo(op, each))));

  expect(answers).toEqual(each.ops.map((op) => expected(op.expect)));
});

function answerTo(op: Op, fields: LadderFields): unknown {
  const { name } = op;
  if (op.op === 'build') return { ok: true, order: orderOf(ladderOf(op).rungs) };
  const ladder = ladderOf(fields);
  switch (op.op) {
    case 'lookup': {
      const { summary: _summary, ...rung } = ladders.requireIntervention(ladder, name);
      return rung;
    }
    case 'rank':
      return { rank: ladders.requireIntervention(ladder, name).rank };
    case 'withholds':
      return { withholds: ladders.findIntervention(ladder, name)?.dispatches !== true };
    case 'substitutes':
      return { substitutes: ladders.findIntervention(ladder, name)?.substitutes === true };
    case 'escalate':
      return { name: ladders.findHarderIntervention(ladder, name, op.steps).name };
    case 'deescalate':
      return { name: ladders.findSofterIntervention(ladder, name, op.steps).name };
    case 'clamp':
      return { name: ladders.clampIntervention(ladder, name, op.floor, op.ceiling).name };
    case 'cost':
      return { cost: ladders.disruptionCost(ladder, name) };
    case 'order':
      return { order: orderOf(ladder.rungs) };
    case 'default':
      return { name: ladder.default.name };
    default:
      throw new Error(`The vectors know no such op: ${JSON.stringify(op)}`);
  }
}

function orderOf(rungs: readonly Rung[]): string[] {
  return rungs.map(({ name }) => name);
}

function naming(answer: () => unknown): unknown {
  try {
    return answer();
  } catch (error) {
    if (error instanceof ladders.UnknownRung) throw new Refused('unknown_rung');
    if (error instanceof RangeError) throw new Refused('bad_steps');
    throw error;
  }
}
