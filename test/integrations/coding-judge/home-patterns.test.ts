import { symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { toRuleSet } from '../../../src/integrations/hook/team/copy.ts';
import { LaptopRules } from '../../../src/contract/agent/team-copy.ts';
import type { Context } from '../../../src/judge/context.ts';
import { createLocalContext } from '../../../src/integrations/coding-judge/local-context.ts';
import type { RuleSet } from '../../../src/judge/loaded-rules.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import { loadRulesText, parseCodingAgentRules } from '../../../src/rules/file.ts';
import { toLaptopRules } from '../../../src/integrations/project-rules/laptop-rules.ts';
import { createFolder } from './project.ts';
import { withVersion } from '../../support/with-version.ts';

/** The project is `~/shop`, and `~/.netrc` and `~/.ssh` are links into `~/dotfiles`. */
function createHome(): Context {
  const files = ['.npmrc', 'shop/.npmrc', 'shop/web/.npmrc', 'dotfiles/netrc', 'dotfiles/keys/id', '.aws/config'];
  const home = createFolder(Object.fromEntries(files.map((name) => [name, ''])));
  symlinkSync('dotfiles/netrc', join(home, '.netrc'));
  symlinkSync('dotfiles/keys', join(home, '.ssh'));
  symlinkSync('../.npmrc', join(home, 'shop/link'));
  return { ...createLocalContext(join(home, 'shop'), true), home };
}

function parse(rules: object): RuleSet {
  return parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify(rules)));
}

function listAllowed(rules: RuleSet, commands: readonly string[], context: Context): string[] {
  return commands.filter(
    (command) => judgeCall({ tool: 'Bash', input: { command } }, context, rules).verdict === 'allow',
  );
}

it.each(['Read(~/.npmrc)', 'Read($HOME/.npmrc)', { read: '.env|~/.npmrc' }])(
  'restricts by %j only the file in the home folder',
  (line) => {
    const context = createHome();
    const held = [
      'cat ~/.npmrc',
      'cat $HOME/.npmrc',
      `cat ${context.home}/.npmrc`,
      'cat ../.npmrc',
      'cd && cat .n*',
      'cat link',
      'grep -r token ~',
      'cat $DIR/.npmrc',
      `cat ~${basename(context.home)}/.npmrc`,
      'docker run -v ~:/h alpine cat /h/.npmrc',
    ];
    const free = ['cat .npmrc', 'cat */.npmrc', 'grep -r TODO web', 'cat ~/shop/.npmrc'];
    expect(listAllowed(parse({ version: 2, deny: [line] }), [...held, ...free], context)).toEqual(free);
  },
);

it('restricts the target of a link in the home folder', () => {
  const rules = parse({ version: 2, deny: ['Read(~/.netrc)', 'Read(~/.ssh/**)'] });
  const held = ['cat ~/.netrc', 'cat ~/dotfiles/netrc', 'cat ~/dotfiles/keys/id', 'grep -r a ~/dotfiles'];
  expect(listAllowed(rules, [...held, 'grep -r a .'], createHome())).toEqual(['grep -r a .']);
});

it('restricts changes only in the home folder', () => {
  const rules = parse({ version: 2, deny: ['Edit(~/.npmrc)', { write: '~/.aws/' }] });
  const held = ['echo a >> ~/.npmrc', 'sed -i s/a/b/ link', 'rm -r ~/.aws', 'cp a ~/.aws/config', 'rm ~/**/.npmrc'];
  const free = ['echo a >> .npmrc', 'rm -r .aws', 'cp a ~/b'];
  expect(listAllowed(rules, [...held, ...free], createHome())).toEqual(free);
});

it('reads ~/ in except and allow too', () => {
  const rules = parse({
    version: 2,
    deny: [{ read: '~/.aws/*|config', except: ['~/.aws/config'] }],
    ask: [{ write: '*.md' }],
    allow: [{ write: '~/notes/*.md' }],
  });
  const held = ['cat ~/.aws/credentials', 'cat .aws/config', 'echo > notes/a.md', 'echo > ~/notes/../a.md'];
  const free = ['cat ~/.aws/config', 'echo > ~/notes/a.md'];
  expect(listAllowed(rules, [...held, ...free], createHome())).toEqual(free);
});

it.each([
  ['macos', '/Users/lea'],
  ['windows', 'c:/Users/Lea [2]'],
] as const)("uses the home folder of a team's laptop on %s", (platform, home) => {
  const sent = JSON.stringify(toLaptopRules(loadRulesText('rules.yaml', 'version: 2\ndeny: ["Read(~/.npmrc)"]')));
  const rules = toRuleSet(LaptopRules.parse(JSON.parse(sent)));
  const context = { platform, home, project: `${home}/shop`, branch: 'main', isDirty: false };
  const judge = (path: string): string =>
    judgeCall({ tool: 'Read', input: { file_path: path } }, context, rules).verdict;
  const paths = ['~/.npmrc', `${home.toLowerCase()}/.npmrc`, '.npmrc'];
  expect(paths.map(judge)).toEqual(['deny', 'deny', 'allow']);
});
