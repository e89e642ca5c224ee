import { describe, expect, it } from 'vitest';
import { parseYaml } from '../../src/files/yaml.ts';
import type { FileFormat } from '../../src/files/yaml-warnings.ts';

const warn = (format: FileFormat, text: string): string[] =>
  parseYaml('file.yaml', text)
    .listWarnings(format)
    .map(({ line, message }) => `${line}: ${message}`);

describe('a number with a dot between its thousands', () => {
  it('gets a warning with both readings', () => {
    expect(warn('pipeline', 'name: pay\r\ntimeoutSeconds: 86.000')).toEqual([
      '2: 86.000 is read as 86, because the dot is a decimal point; write 86000 or 86',
    ]);
  });

  it.each([
    ['configuration', 'payload: { properties: { days: { minimum: -2.500 } } }'],
    ['rules', 'allow: [{ tool: pay, budget: { max: 2.500 } }]'],
    ['rules', 'deny: [{ tool: pay, when: input.amount > 2.500 }]'],
    ['pipeline', '{ "condition": "inputs.amount<=2.500" }'],
  ] as const)('is found in the %s %s', (format, text) => {
    expect(warn(format, text)).toEqual([expect.stringContaining('write 2500 or 2.5')]);
  });

  it.each(['max: 0.500', 'max: 1.125', 'max: 9.90', 'max: 1000.000', 'id: "1.000"', "when: input.v == '1.000'"])(
    'is not %s',
    (text) => expect(warn('rules', text)).toEqual([]),
  );
});

describe('an environment variable', () => {
  it("gets a warning that doesn't repeat its default", () => {
    expect(warn('configuration', 'taskQueue: ${QUEUE:-secret}')).toEqual([
      "1: the variable QUEUE isn't replaced, because Mandate doesn't expand environment variables here; write the value itself",
    ]);
  });

  it.each([
    ['configuration', 'taskQueue: hr-${NAME}'],
    ['configuration', 'taskQueue: $NAME'],
    ['configuration', 'taskQueue: "%NAME%"'],
    ['configuration', 'taskQueue: ${{ env.NAME }}'],
    ['pipeline', 'command: [node, $NAME/agent.js]'],
    ['pipeline', 'objective: Deploy to ${NAME}'],
    ['rules', 'approvers: ["${NAME}"]'],
    ['rules', "deny:\n  - tool: pay\n    when: input.account == '${NAME}'"],
  ] as const)('is found in the %s %s', (format, text) => {
    expect(warn(format, text)).toEqual([expect.stringContaining('the variable NAME ')]);
  });

  it.each([
    ['pipeline', `command: [sh, -c, 'echo "\${NAME}"']`],
    ['pipeline', 'command: [bash, -lc, $SCRIPT]'],
    ['pipeline', 'objective: Replace `${HOME}` in the scripts, for $50'],
    ['configuration', 'description: Fills in ${name}'],
    ['rules', 'ask:\n  - title: Pay ${{ input.amount }}'],
    ['rules', 'deny:\n  - echo ${TOKEN}\n  - run: rm -r ${HOME}\n  - read: $HOME/.ssh'],
    ['rules', "deny:\n  - when: input.command.contains('${IFS}')"],
    ['rules', 'tests:\n  - input:\n      path: ${HOME}'],
  ] as const)('is meant as text in the %s %j', (format, text) => {
    expect(warn(format, text)).toEqual([]);
  });
});

describe('several people in one name', () => {
  it('get a warning with the list', () => {
    expect(warn('pipeline', 'approvers:\n  - id: lea, max')).toEqual([
      '2: "lea, max" is read as one name; for several, write [{ id: lea }, { id: max }]',
    ]);
  });

  it.each(['to: [{ id: "lea;max" }]', 'operators: [{ group: "hr, legal" }]', 'atHalfTime: [{ id: "lea,max" }]'])(
    'are found in %s',
    (text) => expect(warn('configuration', text)).toHaveLength(1),
  );

  it.each([
    'approvers: [{ id: Lea Meier }]',
    'approvers: [{ group: "cn=hr,dc=example" }]',
    'default: [{ id: "a, b" }]',
  ])('are not in %s', (text) => expect(warn('configuration', text)).toEqual([]));
});
