import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Option, type Command } from 'commander';
import { stringify } from 'yaml';
import { CODE_FOLDER } from '../../code-folder.ts';
import { expandHome } from '../../files/home.ts';
import { Name } from '../../contract/text.ts';
import { escapeControls, quoteForShell, quoteInvalidValue } from '../../values/plain-text.ts';
import { CommandError, usageError } from '../errors.ts';
import { tryTrustingProject } from '../project/trusted-projects.ts';
import { fillPlayground } from './playground.ts';
import { createEmptyFolder, openFolder } from './project-folder.ts';
import { fillWorkflowProject, PROJECT_TEMPLATES, type ProjectTemplate } from './workflow-project.ts';

const ROOT = fileURLToPath(new URL('../', CODE_FOLDER));
const TEMPLATES = path.join(ROOT, 'examples', 'new');
const PROGRAMS = ['write', 'check', 'publish'];

type Language = 'typescript' | 'javascript' | 'python';

interface Options {
  readonly template: 'pipeline' | ProjectTemplate | 'tools' | 'playground';
  readonly language: Language;
}

/** The copies of `mandate-tools`, and their sources in dist. */
const TOOLS_FILES: Readonly<Record<Language, Readonly<Record<string, string>>>> = {
  typescript: { 'mandate-tools.mjs': 'tools.js', 'mandate-tools.d.mts': 'tools.d.ts' },
  javascript: { 'mandate-tools.mjs': 'tools.js' },
  python: { 'mandate_tools.py': 'mandate_tools.py' },
};

export function addCreatePipelineCommand(program: Command): void {
  program
    .command('new')
    .description('create a project, a pipeline or a copy of govern()')
    .argument('[name]', 'path of the new folder, whose name becomes the name of the pipeline')
    .addOption(
      new Option(
        '--template <template>',
        'mcp: a job in YAML, with the tools of an MCP server; workflow: a Temporal project with its own agent; playground: a repository with scripted agents; tools: a copy of govern(), by default in the current folder',
      )
        .choices(['pipeline', 'workflow', 'mcp', 'playground', 'tools'])
        .default('pipeline'),
    )
    .addOption(
      new Option('--language <language>', 'write the agents in this language')
        .choices(['typescript', 'javascript', 'python'])
        .default('typescript'),
    )
    .addHelpText(
      'after',
      '\nExamples:\n  mandate new oncall --template workflow\n  mandate new invoices --template mcp\n  mandate new release-notes\n  mandate new work/release-notes --language python\n  mandate new shop --template playground\n  mandate new src --template tools',
    )
    .action(async (name: string | undefined, options: Options, command: Command) => {
      if (options.template === 'tools') return copyToolsClient(name ?? '.', options.language);
      if (name === undefined)
        command.error("error: missing required argument 'name'", { code: 'commander.missingArgument' });
      if (options.template === 'workflow' || options.template === 'mcp')
        return createWorkflowProject(name, options.template, options.language);
      return options.template === 'playground' ? createPlayground(name) : createPipelineFolder(name, options);
    });
}

/** Copies `mandate-tools` into a project that does not install the package. */
async function copyToolsClient(folderPath: string, language: Language): Promise<void> {
  const folder = path.resolve(expandHome(folderPath));
  const copies = Object.entries(TOOLS_FILES[language]);
  const present = await openFolder(folder);
  const taken = copies.find(([file]) => present.includes(file))?.[0];
  if (taken !== undefined) {
    throw new CommandError(
      'NotCreated',
      `The file ${path.join(folder, taken)} already exists, so nothing was created.`,
      {
        hint: `To update the copy, delete ${copies.map(([file]) => file).join(' and ')} first.`,
      },
    );
  }
  for (const [file, source] of copies) await copyFile(path.join(ROOT, 'dist', source), path.join(folder, file));
  const files = copies.map(([file]) => escapeControls(path.relative('', path.join(folder, file))));
  const usage =
    language === 'python' ? 'from mandate_tools import govern' : "import { govern } from './mandate-tools.mjs';";
  process.stdout.write(`Created ${files.join(', ')}\nUse it: ${usage}\nGet a key: mandate keys create NAME\n`);
}

async function createWorkflowProject(folderPath: string, template: ProjectTemplate, language: Language): Promise<void> {
  if (language !== 'typescript') {
    throw usageError(`The ${template} template is only available in TypeScript. Remove --language.`, {
      field: 'language',
      given: language,
    });
  }
  const folder = path.resolve(expandHome(folderPath));
  const pipeline = path.basename(folder);
  requireValidPipelineName(folderPath, pipeline, ` --template ${template}`);
  await createEmptyFolder(folder);
  await fillWorkflowProject(folder, ROOT, template);
  const pipelineFile = path.join(folder, 'pipeline.yaml');
  await writeFile(pipelineFile, setPipelineName(await readFile(pipelineFile, 'utf8'), pipeline));
  const configFile = path.join(folder, 'mandate.yaml');
  await writeFile(configFile, setListedName(await readFile(configFile, 'utf8'), pipeline));
  tryTrustingProject(folder, process.env);
  const { contents, firstCommand } = PROJECT_TEMPLATES[template];
  printCreated(folder, contents, `npm install && ${firstCommand}`);
}

async function createPlayground(folderPath: string): Promise<void> {
  const folder = path.resolve(expandHome(folderPath));
  await createEmptyFolder(folder);
  await fillPlayground(folder, ROOT);
  printCreated(
    folder,
    'a repository with a bug, a local remote, rules and scripted agents',
    'mandate do "fix the cart total" --check "npm test" --program scripted-agent.mjs --no-sandbox',
  );
}

function printCreated(folder: string, contents: string, command: string): void {
  const shown = escapeControls(path.relative('', folder) || '.');
  const changeFolder = shown === '.' ? '' : `cd ${quotePath(shown)} && `;
  process.stdout.write(`Created ${shown}: ${contents}\nTry it: ${changeFolder}${command}\n`);
}

async function createPipelineFolder(folderPath: string, { language }: Options): Promise<void> {
  const folder = path.resolve(expandHome(folderPath));
  const pipeline = path.basename(folder);
  requireValidPipelineName(folderPath, pipeline);
  await createEmptyFolder(folder);
  const files =
    language === 'python'
      ? await createPythonFiles(folder, pipeline)
      : await createNodeFiles(folder, pipeline, language);
  const shown = path.relative('', folder) || '.';
  const command = `mandate run ${quotePath(path.join(shown, 'pipeline.yaml'))}`;
  // With npx, `mandate` is not on the PATH.
  const next = process.env['npm_command'] === 'exec' ? `npx ${command}` : command;
  process.stdout.write(`Created ${escapeControls(shown)}: ${files.join(', ')}\nRun it: ${escapeControls(next)}\n`);
}

/** Quotes a path with slashes, because some shells of Windows keep the quotes that a backslash needs. */
function quotePath(file: string): string {
  return quoteForShell(file.replaceAll(path.sep, '/'));
}

function requireValidPipelineName(folderArgument: string, name: string, options = ''): void {
  const { error } = Name.safeParse(name);
  if (error === undefined) return;
  const better = name
    .replaceAll(/[^\w.-]+/g, '-')
    .replaceAll(/^[^A-Za-z0-9]+|-+$/g, '')
    .slice(0, 64);
  throw usageError(`${quoteInvalidValue(name)} is not a valid pipeline name: ${error.issues[0]?.message}.`, {
    field: 'name',
    given: folderArgument,
    ...(better !== '' && {
      hint: `Try: mandate new ${quotePath(path.join(path.dirname(folderArgument), better))}${options}`,
    }),
  });
}

async function createNodeFiles(folder: string, pipeline: string, language: Language): Promise<string[]> {
  // Node runs TypeScript from 22.18. The programs have no type annotations, so they are valid in both languages.
  const canRunTypes = 'typescript' in process.features && Boolean(process.features.typescript);
  const extension = language === 'typescript' && canRunTypes ? 'mts' : 'mjs';
  const hasPackage = isMandateInstalled(folder);
  const adaptProgramText = (text: string): string => {
    const checked = extension === 'mjs' ? `// @ts-check\n${text}` : text;
    return hasPackage ? checked : checked.replace('"mandate/agent"', '"./mandate-agent.mjs"');
  };
  const files = [
    await createFileFromTemplate('pipeline.yaml', 'pipeline.yaml', folder, (text) =>
      setPipelineName(text, pipeline).replaceAll('.mjs', `.${extension}`),
    ),
  ];
  for (const each of PROGRAMS)
    files.push(await createFileFromTemplate(`${each}.mjs`, `${each}.${extension}`, folder, adaptProgramText));
  if (hasPackage) return files;
  // Mandate is not installed in the project, so the project gets a copy of the library.
  const kit = path.join(ROOT, 'dist', 'agent');
  await copyFile(`${kit}.js`, path.join(folder, 'mandate-agent.mjs'));
  await copyFile(`${kit}.d.ts`, path.join(folder, 'mandate-agent.d.mts'));
  return [...files, 'mandate-agent.mjs', 'mandate-agent.d.mts'];
}

async function createPythonFiles(folder: string, pipeline: string): Promise<string[]> {
  const python = process.platform === 'win32' ? 'python' : 'python3';
  const files = [
    await createFileFromTemplate('pipeline.yaml', 'pipeline.yaml', folder, (text) =>
      setPipelineName(text, pipeline).replaceAll(/\[node, (\w+)\.mjs/g, `[${python}, $1.py`),
    ),
  ];
  for (const each of [...PROGRAMS, 'mandate_agent'])
    files.push(await createFileFromTemplate(`${each}.py`, `${each}.py`, folder));
  return files;
}

async function createFileFromTemplate(
  template: string,
  file: string,
  folder: string,
  change = (text: string): string => text,
): Promise<string> {
  const text = await readFile(path.join(TEMPLATES, template), 'utf8');
  await writeFile(path.join(folder, file), change(text), { flag: 'wx' });
  return file;
}

function setPipelineName(text: string, pipeline: string): string {
  return text.replace(/^name: .*$/m, `name: ${stringify(pipeline).trim()}`);
}

/** A pipeline is disabled if `mandate.yaml` lists it under another name. */
function setListedName(config: string, pipeline: string): string {
  return config.replace(/(?<=\{ name: )\S+(?=, file: pipeline\.yaml \})/, () => stringify(pipeline).trim());
}

function isMandateInstalled(folder: string): boolean {
  try {
    createRequire(path.join(folder, 'agent.mjs')).resolve('mandate/agent');
    return true;
  } catch {
    return false;
  }
}
