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
  max: z.number().positive().describe('The limit for the window: a number of calls, or a total amount if sum is set.'),
  per: Duration.describe('The sliding window, such as 1h, 24h or 30d.'),
  sum: Text.optional().describe('The amount of a call, such as input.amount. Default: each call counts as 1.'),
  by: Text.optional().describe('Keeps a separate total for each value of this expression, such as context.customer.'),
});

const ShownValue = z.strictObject({
  text: ValuePath.optional().describe('An argument or a fact, shown as it is.'),
  money: ValuePath.optional().describe('An argument or a fact, shown as an amount of money.'),
  date: ValuePath.optional().describe(
    'An argument or a fact that contains an ISO 8601 string or a Unix time, shown as a date.',
  ),
  link: Text.optional().describe("A URL such as 'https://shop.example.com/{{ input.order }}', or input.url."),
  was: ValuePath.optional().describe(
    'The fact that the argument replaces, such as context.account. Changes are marked.',
  ),
  currency: Text.optional().describe('The currency for money: a code such as EUR, or a path such as input.currency.'),
  cents: z
    .boolean()
    .optional()
    .describe("Whether money is in the currency's smallest unit, so that 12990 means 129.90."),
});

const RuleName = z.enum(Object.keys(RULES));

const Line = z.strictObject({
  run: Text.optional().describe(
    'A shell command. * matches any text within a word, a|b either word, and ** any number of words.',
  ),
  tool: Names.optional().describe('A tool, such as refund, bank/pay, bank/* or pay|refund.'),
  write: Names.optional().describe("Writing a file whose path ends with this pattern, such as '*.lock' or build/."),
  read: Names.optional().describe('Reading a file whose path ends with this pattern, such as .env.'),
  rule: RuleName.optional().describe('Every call that this built-in rule recognizes.'),
  except: Names.optional().describe(
    'Exceptions to this rule. An exception for a command must match the whole command.',
  ),
  because: z.string().optional().describe('The reason, shown to the model and the approver.'),
  when: Text.optional().describe(
    'A CEL condition that can read input, context, now and branch, such as input.amount > 100.',
  ),
  budget: z
    .union([Budget, z.array(Budget).min(1)])
    .optional()
    .describe('How much an allow rule lets through before calls need approval. One budget, or a list.'),
  approvers: Names.optional().describe('Who can approve or reject the call: people, and groups as group:NAME.'),
  quorum: Count.optional().describe('How many of the approvers must approve. Default: 1.'),
  deadline: Duration.optional().describe(
    'When the request expires, such as 30m or 4h. Default: 24h, or 7d for a call with the later option.',
  ),
  editable: Names.optional().describe('The arguments that an approver may change. Calls from hooks cannot be edited.'),
  title: Text.optional().describe('The title of the request, such as Refund {{ input.amount }}.'),
  show: z
    .record(z.string(), z.union([ValuePath, ShownValue]))
    .optional()
    .describe('Labels and formats for the arguments and facts that the approver sees, such as Order: input.order.'),
  irreversible: z
    .boolean()
    .optional()
    .describe(
      'If true, the approver must type a word to confirm. If false, one press approves, and a failed call can be retried.',
    ),
});

const ShortLine = Text.meta({ description: 'A shell command, or a built-in rule.', examples: RuleName.options });
const Lines = z.array(z.union([Line, ShortLine])).nullable();

const Fact = z.strictObject({
  fetch: Text.describe('A read-only tool on the same MCP server as the call, such as shop/get_order.'),
  with: Values.optional().describe('The arguments of that tool, as expressions, such as { id: input.order }.'),
  each: Text.optional().describe(
    'An expression that returns a list. The tool is called for each item, and the fact is a list.',
  ),
});

const Test = z.strictObject({
  run: Text.optional().describe('The shell command to judge. It is never run.'),
  tool: Text.optional().describe(
    'The tool to judge: refund for your own agent, shop/refund for an MCP server, or WebFetch for a coding agent.',
  ),
  write: Text.optional().describe('The path of a file that a coding agent writes.'),
  read: Text.optional().describe('The path of a file that a coding agent reads.'),
  input: Values.optional().describe('The arguments of the tool, such as { amount: 40 }.'),
  context: Values.optional().describe(
    'The facts for the call, such as { order: { total: 80 } }. Tests never fetch facts.',
  ),
  expect: z.enum(['allow', 'ask', 'deny']).describe('The expected verdict.'),
  approvers: Names.optional().describe(
    'With expect: ask, all the expected approvers (people and groups), in any order.',
  ),
  at: createForm(TIME_FORM, 'a time with an offset or Z, such as 2030-12-24T18:00+01:00')
    .optional()
    .describe('The time of the call with its offset, such as 2030-12-24T18:00+01:00. Required if a rule reads now.'),
  branch: Text.optional().describe('The current git branch. Default: feature/cart.'),
  times: Count.optional().describe(
    'How many times to make the call, to test a budget. expect applies to the last call.',
  ),
});

const RulesFile = z.strictObject({
  version: z.literal(2).describe('The format of the file.'),
  extends: z.enum(['built-in', 'none']).optional().describe('none turns off the built-in rules. Default: built-in.'),
  mode: z
    .enum(['enforce', 'shadow'])
    .optional()
    .describe(
      'shadow makes the hooks of coding agents record calls without stopping them. Your own tools and MCP servers are still enforced. Default: enforce.',
    ),
  wait: createForm(/^\d+[smh]$/, 'a time such as 30s or 5m')
    .optional()
    .describe('How long a hook or an MCP call waits for approval, up to 14m. Default: 5m.'),
  approvers: Names.optional().describe(
    'The approvers to use when no matching rule names any. Default on the local server: you and the colleagues you have invited. A team server has no default.',
  ),
  facts: z
    .record(z.string().regex(/^[A-Za-z]\w*$/), Fact)
    .nullable()
    .optional()
    .describe(
      'Facts that Mandate fetches from an MCP server before it judges a call. Rules read them as context.NAME.',
    ),
  deny: Lines.optional().describe('Calls that never run. A deny rule always wins.'),
  ask: Lines.optional().describe(
    'Calls that need approval, unless a matching allow rule is a special case of the ask rule.',
  ),
  allow: Lines.optional().describe('Calls that run without approval.'),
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
