import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { lintRules } from '../../src/judge/lint.ts';
import { createLocalContext } from '../../src/judge/local-context.ts';
import { atTime, judgeCall, type LoadedRules } from '../../src/judge/rule-set.ts';
import { judgeServerCall } from '../../src/judge/server-call.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { loadRulesText } from '../../src/rules/file.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const read = (page: string) => readFileSync(path.join(ROOT, page), 'utf8');
const listYaml = (text: string) => [...text.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, yaml = '']) => yaml);

const folder = mkdtempSync(path.join(tmpdir(), 'mandate-recipes-'));
mkdirSync(path.join(folder, '.git'));
afterAll(() => rmSync(folder, { recursive: true }));

describe('a rules file in the manual', () => {
  const pages = readdirSync(path.join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`);
  const files = ['README.md', ...pages].flatMap((page) =>
    listYaml(read(page))
      .filter((yaml) => /^(?:allow|ask|deny):|^- \{ (?:tool|run|read|write|rule):/m.test(yaml))
      .map((yaml, index) => ({ page, number: index + 1, yaml })),
  );

  it.each(files)('has no mistake and gets no warning: $page, $number', ({ yaml }) => {
    const file = yaml.startsWith('- ') ? `deny:\n${yaml}` : yaml;
    const isPart = !/^version:/m.test(file);
    const { rules, faults } = loadRulesText('manual', isPart ? `version: 2\nextends: built-in\n${file}` : file);

    expect(faults).toBeUndefined();
    expect(lintRules(rules, { tools: new Map(), people: [], groups: ['ops', 'finance'] })).toEqual([]);
  });
});

describe('the ready-made rules', () => {
  const sections = read('docs/guides/ready-made-rules.md').split(/^## /m).slice(1);

  it.each(sections.map((text) => [text.split('\n', 1)[0], text]))('judge as their table says: %s', (_, text) => {
    const loaded = loadRulesText('manual', listYaml(text)[0] ?? '');
    const facts = /^With the facts `(.*)`:$/m.exec(text)?.[1];
    const rows = [...text.matchAll(/^\| `(.*)` +\| (.*?) *\|$/gm)];
    const judged = rows.map(({ 1: call = '', index }) => {
      const day = [...text.slice(0, index).matchAll(/^On (.*):$/gm)].at(-1)?.[1];
      return [call, judge(call, facts, atTime(loaded, day === undefined ? undefined : Date.parse(`${day} 12:00 UTC`)))];
    });

    expect(rows.length).toBeGreaterThan(2);
    expect(judged).toEqual(rows.map(([, call, result]) => [call, result]));
  });
});

function judge(call: string, facts: string | undefined, loaded: LoadedRules): string {
  const { verdict, terms = {} } = judgeByForm(call, facts, loaded);
  if (verdict === 'allow' || verdict === 'deny') return verdict === 'allow' ? 'runs' : 'denied';
  const names = [terms, ...(terms.also ?? [])]
    .flatMap(({ approvers = [] }) => approvers.map((each) => ('id' in each ? each.id : `group:${each.group}`)))
    .sort((a, b) => loaded.text!.indexOf(`[${a}]`) - loaded.text!.indexOf(`[${b}]`));
  return `asks ${names.join(' and ')}`.trim();
}

/** Judges `$ COMMAND`, `SERVER/TOOL JSON` or `TOOL JSON`. */
function judgeByForm(call: string, facts: string | undefined, loaded: LoadedRules) {
  const [, tool = '', rest = ''] = /^(\S+) (.*)$/.exec(call) ?? [];
  if (tool === '$')
    return judgeCall({ tool: 'Bash', input: { command: rest } }, createLocalContext(folder, false), loaded.rules);
  const input = JSON.parse(rest);
  const [server = '', name] = tool.split('/');
  if (name !== undefined)
    return judgeServerCall({ server, name, isReading: false, folder }, { given: input, input }, loaded);
  return judgeTool({ tool, input, context: JSON.parse(facts ?? '{}') }, loaded);
}
