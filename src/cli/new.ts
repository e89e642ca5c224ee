import { copyFile, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Option } from 'commander';
import type { Command } from 'commander';
import { stringify } from 'yaml';
import { expandHome } from '../files/home.ts';
import { Name } from '../contract/text.ts';
import { escapeControls, quoteForShell, quoteInvalidValue } from '../policy/plain-text.ts';
import { CommandError, usageError } from './errors.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const TEMPLATES = path.join(ROOT, 'examples', 'new');
const PROGRAMS = ['write', 'check', 'publish'];

type Language = 'typescript' | 'javascript' | 'python';

export function addCreatePipelineCommand(program: Command): void {
  program
    .command('new')
    .description('create a pipeline with two agents')
    .argument('<name>', 'path of the new folder, whose name becomes the name of the pipeline')
    .addOption(
      new Option('--language <language>', 'write the agents in this language')
        .choices(['typescript', 'javascript', 'python'])
        .default('typescript'),
    )
    .addHelpText(
      'after',
      '\nExamples:\n  mandate new release-notes\n  mandate new work/release-notes --language python',
    )
    .action(createPipelineFolder);
}

async function createPipelineFolder(folderPath: string, { language }: { readonly language: Language }): Promise<void> {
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

function requireValidPipelineName(folderArgument: string, name: string): void {
  const { error } = Name.safeParse(name);
  if (error === undefined) return;
  const better = name
    .replaceAll(/[^\w.-]+/g, '-')
    .replaceAll(/^[^A-Za-z0-9]+|-+$/g, '')
    .slice(0, 64);
  throw usageError(`${quoteInvalidValue(name)} is not a name for a pipeline: ${error.issues[0]?.message}.`, {
    field: 'name',
    given: folderArgument,
    ...(better !== '' && {
      hint: `Try: mandate new ${quotePath(path.join(path.dirname(folderArgument), better))}`,
    }),
  });
}

const REASONS: Readonly<Partial<Record<string, string>>> = {
  ENOENT: 'the file system does not support new folders',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  EEXIST: 'a file has the name of the new folder',
  ENOTDIR: 'part of the path is a file',
  ENOSPC: 'the disk is full',
};

async function createEmptyFolder(folder: string): Promise<void> {
  let present: readonly string[];
  try {
    await createFolderWithParents(folder);
    present = await readdir(folder);
  } catch (cause) {
    const code = String((cause as NodeJS.ErrnoException).code);
    const message = `Cannot create the folder ${folder}: ${REASONS[code] ?? code}.`;
    throw new CommandError('NotCreated', message, {
      cause,
      hint: 'Create the pipeline in another folder with: mandate new PATH/NAME',
    });
  }
  if (present.length === 0) return;
  throw new CommandError(
    'NotCreated',
    `The folder ${folder} already has files, so nothing was created. Choose a new or an empty folder.`,
    {
      hint: 'Create the pipeline under another name with: mandate new NAME',
    },
  );
}

/**
 * Creates a folder with its parents. Node's recursive mkdir never returns in file systems without new folders, such as
 * /proc.
 */
async function createFolderWithParents(folder: string): Promise<void> {
  try {
    await mkdir(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST' && (await stat(folder)).isDirectory()) return;
    if (code !== 'ENOENT' || path.dirname(folder) === folder) throw error;
    await createFolderWithParents(path.dirname(folder));
    await mkdir(folder);
  }
}

async function createNodeFiles(folder: string, pipeline: string, language: Language): Promise<string[]> {
  // Node runs TypeScript from 22.18. The programs have no type annotations, so they are valid in both languages.
  const canRunTypes = 'typescript' in process.features && Boolean(process.features.typescript);
  const extension = language === 'typescript' && canRunTypes ? 'mts' : 'mjs';
  const hasPackage = isMandateInstalled(folder);
  const adaptProgramText = (text: string): string => {
    const checked = extension === 'mjs' ? `// @ts-check\n${text}` : text;
    return hasPackage ? checked : checked.replace("'mandate/agent'", "'./mandate-agent.mjs'");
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

function isMandateInstalled(folder: string): boolean {
  try {
    createRequire(path.join(folder, 'agent.mjs')).resolve('mandate/agent');
    return true;
  } catch {
    return false;
  }
}
