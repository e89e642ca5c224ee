import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quoteForShell } from '../../values/plain-text.ts';

/** Opens a text in the user's editor and returns the saved text. Returns undefined if the editor fails. */
export async function editInEditor(text: string): Promise<string | undefined> {
  const isWindows = process.platform === 'win32';
  const editor = process.env['VISUAL'] || process.env['EDITOR'] || (isWindows ? 'notepad' : 'vi');
  const folder = await mkdtemp(join(tmpdir(), 'mandate-plan-'));
  const file = join(folder, 'plan.md');
  try {
    await writeFile(file, `${text}\n`);
    // The setting may have options, as in `code --wait`. Standard output may be a pipe for JSON.
    const child = spawn(`${editor} ${isWindows ? `"${file}"` : quoteForShell(file)}`, {
      shell: true,
      stdio: [0, 2, 2],
    });
    const [code] = await once(child, 'exit');
    return code === 0 ? await readFile(file, 'utf8') : undefined;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
