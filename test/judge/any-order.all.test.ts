import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { describeUses } from '../../src/judge/budget.ts';
import type { RuleSet } from '../../src/judge/loaded-rules.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { listApproverSets } from '../../src/judge/terms.ts';
import { judgeTool, type ToolJudgement } from '../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import {
  generateLines,
  judgeByModel,
  matchesPattern,
  SAMPLES,
  spellsOut,
  TOPICS,
  VERDICTS,
  writeFile,
  type File,
  type Outcome,
  type Sample,
} from './rules-model.ts';

// No pattern names this branch, because the model does not know where a bare push goes.
const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'cart', isDirty: false };
const RUNS = 100;

const load = (file: File): RuleSet => parseCodingAgentRules('rules.yaml', writeFile(file));

function judge(rules: RuleSet, { sort, text, amount }: Sample): Partial<ToolJudgement> {
  if (sort === 'tool') return judgeTool({ tool: text, input: { amount } }, { rules });
  const input = sort === 'run' ? { command: text } : { file_path: `${CONTEXT.project}/${text}` };
  return judgeCall({ tool: sort === 'run' ? 'Bash' : 'Write', input }, CONTEXT, rules);
}

function toOutcome({ verdict: given = 'ask', budget, terms = {} }: Partial<ToolJudgement>): Outcome {
  const verdict = budget !== undefined ? 'allow' : given === 'unmatched' ? 'ask' : given;
  const people = listApproverSets(terms).flatMap(({ approvers = [] }) => approvers.flatMap(Object.values<string>));
  const maxima = [...(budget ? describeUses(budget) : '').matchAll(/(\d+) calls/g)].map(([, max]) => Number(max));
  return {
    verdict,
    approvers: verdict === 'ask' || budget !== undefined ? people.toSorted() : [],
    budgets: [...new Set(maxima)].toSorted((a, b) => a - b),
  };
}

/** A budget is stricter than a plain `allow`, and milder than a question. */
function rate({ verdict, budgets }: Outcome): number {
  return budgets.length > 0 ? 0.5 : VERDICTS.indexOf(verdict);
}

/** Leaves out the calls about which no line says anything, to save time. */
function selectSamples({ lines }: Pick<File, 'lines'>): Sample[] {
  return SAMPLES.filter((sample) => lines.some((line) => matchesPattern(line, sample, true)));
}

const files = TOPICS.chain((topic) =>
  fc.record({
    isExtending: fc.boolean(),
    lines: fc.array(generateLines(topic, true), { minLength: 2, maxLength: 5 }),
  }),
);

it('gives the same judgement for any order of the lines', () => {
  const pairs = files.chain((file) =>
    fc.tuple(fc.constant(file), fc.shuffledSubarray([...file.lines], { minLength: file.lines.length })),
  );
  const property = fc.property(pairs, ([file, lines]) => {
    const [before, after] = [load(file), load({ ...file, lines })];
    for (const sample of selectSamples(file)) {
      const describe = (rules: RuleSet): object => {
        const { rule, isIrreversible, ...judgement } = judge(rules, sample);
        return { ...toOutcome(judgement), sample, rule, isIrreversible };
      };
      expect(describe(after)).toEqual(describe(before));
    }
  });
  fc.assert(property, { numRuns: RUNS });
});

it('never gives a milder verdict or drops an approver because a restriction is added', () => {
  const property = fc.property(files, (file) => {
    const [added, ...lines] = file.lines;
    fc.pre(added !== undefined && added.verdict !== 'allow');
    const [rulesBefore, rulesAfter] = [load({ ...file, lines }), load(file)];
    for (const sample of selectSamples({ lines: [added] })) {
      const [before, after] = [toOutcome(judge(rulesBefore, sample)), toOutcome(judge(rulesAfter, sample))];
      const isLifted = before.verdict === 'deny' && added.verdict === 'ask' && sample.rule && spellsOut(added, sample);
      expect(rate(after), `for ${sample.text}`).toBeGreaterThanOrEqual(isLifted ? 1 : rate(before));
      expect(before.approvers.filter((name) => after.verdict !== 'deny' && !after.approvers.includes(name))).toEqual(
        [],
      );
    }
  });
  fc.assert(property, { numRuns: RUNS });
});

it('agrees with a separate model', () => {
  const property = fc.property(files, (file) => {
    const rules = load(file);
    for (const sample of selectSamples(file))
      expect({ sample, ...toOutcome(judge(rules, sample)) }).toEqual({ sample, ...judgeByModel(file, sample) });
  });
  fc.assert(property, { numRuns: 2 * RUNS });
});
