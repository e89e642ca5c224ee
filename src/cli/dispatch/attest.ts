import { generateKeyPairSync } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Command } from 'commander';
import { formatFounderKey } from '../../activities/dispatch/founder-keys.ts';
import { expandHome } from '../../files/home.ts';
import { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { requireValidFounderName } from '../access/current-user.ts';
import { createAttestation } from './create-attestation.ts';

export function addAttestCommands(program: Command): void {
  const attest = program
    .command('attest')
    .description('sign a one-time exception for a restricted action')
    .option(
      '--digest <digest>',
      'allow the action with this digest, shown when the action was refused: sha256:... (required)',
    )
    .option('--scope <class>', `allow this class of restricted effects (required): ${NonDelegable.options.join(', ')}`)
    .option('--evidence <text>', 'cite the document that justifies the exception, such as a ticket (required)')
    .option('--key <file>', 'sign with your Ed25519 private key in PEM format (required)')
    .option('--as <founder>', 'sign with this name from MANDATE_FOUNDER_KEYS (default: your login name)')
    .option('--json', 'print one JSON document: {statement, holdsUntil}')
    .addHelpText(
      'after',
      '\nExamples:\n  mandate attest keygen --as ada --out ~/.config/mandate/founder.pem\n  mandate attest --digest sha256:... --scope venture_kill --evidence "minutes of 3 May, item 2" --key ~/.config/mandate/founder.pem --as ada\n\nExecutors refuse restricted actions even if they are approved. An attestation allows one such action, for 15 minutes. An action with two classes of restricted effects needs two attestations.',
    )
    .action(createAttestation);
  attest
    .command('keygen')
    .description('create a key for attestations and print the setting for the executor')
    .requiredOption('--out <file>', 'write the private key to this new file, readable only by you')
    .option('--as <founder>', 'create the key for this founder (default: your login name)')
    .option('--json', 'print one JSON document: {founder, file, setting}')
    .addHelpText('after', '\nExample:\n  mandate attest keygen --as ada --out ~/.config/mandate/founder.pem')
    .action((_options: unknown, command: Command) => createFounderKey(command.optsWithGlobals()));
}

interface KeygenOptions {
  readonly out: string;
  readonly as?: string;
  readonly json?: boolean;
}

async function createFounderKey({ out, as, json = false }: KeygenOptions): Promise<void> {
  const founder = requireValidFounderName(as);
  const file = path.resolve(expandHome(out));
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  await writeNewFile(file, privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  const setting = formatFounderKey(founder, publicKey);
  printAnswer(json, { founder, file, setting }, () =>
    [
      `Created the private key ${file}. Agents and executors must not be able to read it, because it can allow restricted actions.`,
      'Set the public key in the environment of the executor. Separate several keys with commas:',
      '',
      `  MANDATE_FOUNDER_KEYS=${setting}`,
    ].join('\n'),
  );
}

async function writeNewFile(file: string, text: string): Promise<void> {
  try {
    await writeFile(file, text, { flag: 'wx', mode: 0o600, flush: true });
  } catch (cause) {
    const isThere = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST';
    const message = isThere
      ? `${file} exists, and keys are never overwritten. Choose another file with --out.`
      : `${file} cannot be written. Choose another file with --out.`;
    throw usageError(message, { field: 'out', given: file, cause });
  }
}
