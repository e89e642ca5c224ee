import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const ROOT = new URL('../../', import.meta.url);

/** On each page, or in one section of it, the code blocks in these languages are quoted from the examples. */
const PAGES = [
  { page: 'docs/start/governed-run.md', languages: ['yaml'], examples: ['mcp-run'] },
  { page: 'docs/start/workflow.md', languages: ['ts'], examples: ['workflow/src', 'workflow/test'] },
  {
    page: 'docs/guides/workflow-agents.md',
    section: 'Write the workflow',
    languages: ['ts'],
    examples: ['workflow/src'],
  },
  { page: 'docs/guides/temporal-clients.md', languages: ['js', 'json', 'ts'], examples: ['orders'] },
  { page: 'docs/guides/rules-for-runs.md', languages: ['js', 'yaml'], examples: ['payables'] },
  { page: 'docs/guides/tools.md', languages: ['js'], examples: ['chat-ai-sdk'] },
  { page: 'docs/guides/python.md', section: 'Chats', languages: ['python'], examples: ['chat-langgraph', 'chat-adk'] },
  { page: 'docs/reference/enforcement.md', section: 'Detectors', languages: ['js'], examples: ['agents'] },
  { page: 'docs/reference/python.md', section: 'Frameworks', languages: ['python'], examples: ['chat-langgraph'] },
];

const read = (file: string): string => readFileSync(new URL(file, ROOT), 'utf8');

function readSection(page: string, title: string): string {
  const sections = read(page).split(/^## /m);
  return sections.find((text) => text.startsWith(`${title}\n`)) ?? '';
}

function listCode(text: string, languages: readonly string[]): string[] {
  const blocks = [...text.matchAll(/^```(\w+)\n(.*?)^```$/gms)];
  return blocks.filter(([, language = '']) => languages.includes(language)).map(([, , code = '']) => code);
}

function readExample(example: string): string[] {
  const entries = readdirSync(new URL(`examples/${example}`, ROOT), { withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ name }) => read(`examples/${example}/${name}`));
}

// Other tests run the examples, so code that they contain works as shown.
it.each(PAGES)('$page quotes its examples exactly', ({ page, section, languages, examples }) => {
  const files = examples.flatMap(readExample);
  const blocks = listCode(section === undefined ? read(page) : readSection(page, section), languages);

  expect(blocks).not.toEqual([]);
  expect(blocks.filter((code) => !files.some((file) => file.includes(code)))).toEqual([]);
});

it('the guide to workflow agents shows the workflow that is tested with the AI SDK', () => {
  expect(read('docs/guides/workflow-agents.md')).toContain(
    read('test/temporal-plugin/fixtures/oncall-workflows.ts.txt'),
  );
});

it('the guide to workflow agents shows the worker that is tested with the AI SDK', () => {
  const [worker] = listCode(readSection('docs/guides/workflow-agents.md', 'Write your own loop'), ['js']);

  expect(read('test/temporal-plugin/fixtures/oncall-worker.mjs')).toContain(worker);
});
