import { once } from 'node:events';
import type { Command } from 'commander';
import { parseAddress } from '../../config/address.ts';
import { readConfig } from '../../config/config.ts';
import { BadConfiguration } from '../../config/configuration-errors.ts';
import { parsePayloadKeys } from '../../../packages/tools/shared/payload-keys.ts';
import { errorMessage } from '../../contract/text.ts';
import { findDevServer } from '../../dev/environment.ts';
import { CommandError, usageError } from '../errors.ts';
import { printAnswer } from '../output.ts';
import { createRepeatableOption } from '../repeatable-option.ts';

interface CodecOptions {
  readonly listen: string;
  readonly origin: readonly string[];
  readonly json?: boolean;
}

const COMPOSE_INTERFACE = 'http://127.0.0.1:8080';

export function addCodecCommand(program: Command): void {
  program
    .command('codec')
    .description("decrypt payloads for Temporal's own tools")
    .option('--listen <host:port>', 'listen on this address and port', '127.0.0.1:8888')
    .addOption(createRepeatableOption('--origin <url>', 'allow the Temporal UI at this URL instead of the local one'))
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExample:\n  mandate codec --origin https://temporal.example.com\n\nAnyone who can reach this address can decrypt payloads.',
    )
    .action(serveCodec);
}

async function serveCodec({ listen, origin, json = false }: CodecOptions): Promise<void> {
  const config = readConfig(process.env);
  const address = parseAddress(listen);
  if (address === undefined)
    throw usageError(`--listen ${listen} is invalid: use HOST:PORT, such as 127.0.0.1:8888.`, { field: 'listen' });
  const urls = origin.length > 0 ? origin : [(await findDevServer(config))?.uiAddress ?? COMPOSE_INTERFACE];
  const origins = urls.map(toOrigin);
  if (config.payloadKeys === undefined)
    throw new BadConfiguration('The codec has no keys. Set MANDATE_PAYLOAD_KEYS to the value that the workers use.');
  const { createCodec } = await import('../../temporal/encryption.ts');
  const { createCodecApp } = await import('../../server/codec.ts');
  const { listenOnPort } = await import('../../server/server.ts');
  const app = createCodecApp(createCodec(parsePayloadKeys(config.payloadKeys)), origins);
  const server = await listenOnPort(app, address.host, address.port).catch((cause: unknown) => {
    const hint = 'Choose another address with --listen.';
    throw new CommandError('Failed', `Can't start the codec server on ${listen}: ${errorMessage(cause)}.`, {
      hint,
      cause,
    });
  });
  const codec = server.localUrl;
  printAnswer(
    json,
    { codec, origins },
    () => `The codec server is running at ${codec}, for the Temporal UI at ${origins.join(', ')}.`,
  );
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  await server.close();
}

function toOrigin(url: string): string {
  if (/^https?:\/\//.test(url) && URL.canParse(url)) return new URL(url).origin;
  throw usageError(`--origin ${url} is invalid: use a URL, such as ${COMPOSE_INTERFACE}.`, { field: 'origin' });
}
