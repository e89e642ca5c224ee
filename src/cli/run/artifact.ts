import path from 'node:path';
import { isatty } from 'node:tty';
import type { Command } from 'commander';
import { createArtifactStore } from '../../store/artifact-store.ts';
import { readConfig } from '../../config/config.ts';
import { quoteInvalidValue, escapeControls } from '../../values/plain-text.ts';
import { CommandError, usageError } from '../errors.ts';

export function addArtifactCommand(program: Command): void {
  program
    .command('artifact')
    .description('print a file that an agent produced')
    .argument('<digest>', 'digest of the file, from a request or report: sha256:...')
    .addHelpText(
      'after',
      `
Examples:
  mandate artifact sha256:2eeb5d7c... | less
  mandate artifact sha256:2eeb5d7c... > archive.tgz

The file is read from the agents' data folder (MANDATE_DATA).`,
    )
    .action(printArtifact);
}

async function printArtifact(digest: string): Promise<void> {
  if (!/^sha256:[0-9a-f]{64}$/.test(digest)) {
    throw usageError(`${quoteInvalidValue(digest)} is not a digest: use sha256: and 64 lower-case hex digits.`, {
      field: 'digest',
      given: digest,
    });
  }
  const folder = path.join(readConfig(process.env).dataFolder, 'artifacts');
  const bytes = await createArtifactStore(folder).read(digest);
  if (bytes === undefined) {
    throw new CommandError('NothingHere', `No file with the digest ${digest} found in ${folder}.`, {
      hint: 'Run the command on the machine where the agent ran, with the same MANDATE_DATA as the worker there.',
    });
  }
  process.stdout.write(isatty(1) ? decodeTextForTerminal(bytes, digest) : bytes);
}

/** Returns the text of a file for a terminal. Throws for binary data. */
function decodeTextForTerminal(bytes: Uint8Array, digest: string): string {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return `${text.replace(/\n$/, '').split('\n').map(escapeControls).join('\n')}\n`;
  } catch {
    throw usageError(`The file ${digest} is binary. Save the file with: mandate artifact ${digest} > FILE`);
  }
}
