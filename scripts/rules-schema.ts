import { z } from 'zod';
import { DURATION_EXAMPLES } from '../src/values/duration.ts';
import { RULES } from '../src/judge/rules.ts';
import { MAX_TESTS, TIME_FORM } from '../src/rules/tests.ts';

// This schema serves only editors. src/rules reads the file, with better messages and without loading zod in hooks.

/** Returns a text of a certain form. Editors show the message in place of the regular expression. */
function createForm(pattern: RegExp, example: string): z.ZodString {
  return z
    .string()
    .regex(pattern)
    .meta({ patternErrorMessage: `Write ${example}.` });
}

const Text = z.string().min(1);
const Names = z.union([z.array(z.string()).min(1), Text]);
const Duration = createForm(
  /^(?:\d+(?:\.\d+)? ?(?:[wdhms]|(?:week|day|hour|hr|minute|min|second|sec)s?) ?)+$/,
  DURATION_EXAMPLES,
);
const ValuePath = createForm(/^(?:input|context)\.\S+$/, 'an argument or a fact, such as input.order');
const Count = z.int().min(1);
const Values = z.record(z.string(), z.unknown()).nullable();

const Budget = z.strictObject({
  max: z.number().positive().describe('The most that may run within the window: a number of calls, or a total of sum.'),
  per: Duration.describe('The sliding window, such as 1h, 24h or 30d.'),
  sum: Text.optional().describe('The amount of a call, such as input.amount. Default: each call counts as 1.'),
  by: Text.optional().describe('Gives each value a total of its own, such as context.customer.'),
});

const ShownValue = z.strictObject({
  text: ValuePath.optional().describe('An argument or a fact, shown as it is.'),
  money: ValuePath.optional().describe('An argument or a fact, shown as an amount of money.'),
  date: ValuePath.optional().describe('An ISO 8601 text or a Unix time, shown as a date.'),
  link: Text.optional().describe("A web address such as 'https://shop.example.com/{{ input.order }}', or input.url."),
  currency: Text.optional().describe('The currency of money: a code such as EUR, or a value such as input.currency.'),
  cents: z.boolean().optional().describe('Whether money counts the smallest unit, so that 12990 means 129.90.'),
});

const RuleName = z.enum(Object.keys(RULES));

const Line = z.strictObject({
  run: Text.optional().describe('A shell command. * is any text within a word, a|b either word, ** any words.'),
  tool: Names.optional().describe('A tool, such as refund, bank/pay, bank/* or pay|refund.'),
  write: Names.optional().describe("A change to a file whose path ends like this, such as '*.lock' or build/."),
  read: Names.optional().describe('Reading a file whose path ends like this, such as .env.'),
  rule: RuleName.optional().describe('Every call that this built-in rule recognizes.'),
  except: Names.optional().describe('Patterns that the line does not match. Each must match the whole command.'),
  because: z.string().optional().describe('The reason, which the model and the approver read.'),
  when: Text.optional().describe('A condition in CEL on input, context and now, such as input.amount > 100.'),
  budget: z
    .union([Budget, z.array(Budget).min(1)])
    .optional()
    .describe('How much an allow line lets run without asking: one budget, or a list.'),
  approvers: Names.optional().describe('Who decides: people, and groups as group:NAME.'),
  quorum: Count.optional().describe('How many of the approvers must approve. Default: 1.'),
  deadline: Duration.optional().describe('When the request expires, such as 30m or 4h. Default: 24h.'),
  editable: Names.optional().describe('The arguments of the tool that an approver may change.'),
  title: Text.optional().describe('The title of the request, such as Refund {{ input.amount }}.'),
  show: z
    .record(z.string(), z.union([ValuePath, ShownValue]))
    .optional()
    .describe('Labels with the arguments and facts that the request shows, such as Order: input.order.'),
  irreversible: z
    .boolean()
    .optional()
    .describe('true: the approver must type a word. false: one press approves, and a failed call may be repeated.'),
});

const ShortLine = Text.meta({ description: 'A shell command, or a built-in rule.', examples: RuleName.options });
const Lines = z.array(z.union([Line, ShortLine])).nullable();

const Fact = z.strictObject({
  fetch: Text.describe("A tool that only reads, of the call's own MCP server, such as shop/get_order."),
  with: Values.optional().describe('The arguments of that tool, as expressions, such as { id: input.order }.'),
  each: Text.optional().describe('An expression for a list. The tool is called for each item, and the fact is a list.'),
});

const Test = z.strictObject({
  run: Text.optional().describe('The shell command to judge. It is never run.'),
  tool: Text.optional().describe('The tool to judge: refund of your own agent, shop/refund of a server, or WebFetch.'),
  write: Text.optional().describe('The path of a file that a coding agent writes.'),
  read: Text.optional().describe('The path of a file that a coding agent reads.'),
  input: Values.optional().describe('The arguments of the tool, such as { amount: 40 }.'),
  context: Values.optional().describe('The facts of the call, such as { order: { total: 80 } }. Nothing is fetched.'),
  expect: z.enum(['allow', 'ask', 'deny']).describe('The verdict that the call must get.'),
  approvers: Names.optional().describe('With expect: ask, all people and groups who must be asked.'),
  at: createForm(TIME_FORM, 'a time with an offset or Z, such as 2030-12-24T18:00+01:00')
    .optional()
    .describe('The time of the call with its offset, such as 2030-12-24T18:00+01:00. Needed if a line reads now.'),
  branch: Text.optional().describe('The current git branch. Default: feature/cart.'),
  times: Count.optional().describe('Makes the call this often, to test a budget. expect is about the last call.'),
});

const RulesFile = z.strictObject({
  version: z
    .literal(2)
    .optional()
    .describe('With 2, the order of lines does not matter. Without it, earlier ones win.'),
  extends: z.literal('built-in').optional().describe('Turns on all built-in rules.'),
  mode: z
    .enum(['enforce', 'shadow'])
    .optional()
    .describe('shadow only records the calls of coding agents, and stops none. Default: enforce.'),
  wait: createForm(/^\d+[smh]$/, 'a time such as 30s or 5m')
    .optional()
    .describe('How long a hook or an MCP server waits for an approval; at most 14m. Default: 5m.'),
  approvers: Names.optional().describe('Who decides if no line names anyone. Default: the person who runs the agent.'),
  facts: z
    .record(z.string().regex(/^[A-Za-z]\w*$/), Fact)
    .nullable()
    .optional()
    .describe(
      'Facts that Mandate fetches from an MCP server before it judges a call. Lines read them as context.NAME.',
    ),
  deny: Lines.optional().describe('Calls that never run. A deny line always wins.'),
  ask: Lines.optional().describe('Calls that a person decides, unless an allow line is a special case of the line.'),
  allow: Lines.optional().describe('Calls that run without a question.'),
  tests: z
    .array(Test)
    .max(MAX_TESTS)
    .nullable()
    .optional()
    .describe('Calls with the verdicts that you expect. "mandate rules" and "mandate apply" check them.'),
});

const NAMES = z.registry<z.GlobalMeta>();
for (const [id, part] of Object.entries({ Line, Lines, Budget, ShownValue, Fact, Test })) NAMES.add(part, { id });

/** Returns the rules file as a JSON Schema, in the draft that most editors read. */
export function rulesJsonSchema(): Record<string, unknown> {
  const { $schema, ...rest } = z.toJSONSchema(RulesFile, {
    target: 'draft-7',
    metadata: NAMES,
    override: ({ zodSchema, jsonSchema }) => {
      // With a registry of names, zod leaves out the descriptions.
      Object.assign(jsonSchema, z.globalRegistry.get(zodSchema));
      if (zodSchema === Line) jsonSchema.oneOf = requireOne('run', 'tool', 'write', 'read', 'rule');
      if (zodSchema === Test) jsonSchema.oneOf = requireOne('run', 'tool', 'write', 'read');
    },
  });
  const description =
    'What AI agents may do. To update a copy of this schema, save the output of: mandate rules --schema';
  // An empty file is valid.
  return { $schema, title: 'Mandate rules', description, ...rest, type: ['object', 'null'] };
}

function requireOne(...fields: string[]): { required: string[] }[] {
  return fields.map((field) => ({ required: [field] }));
}
