import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import type { Command } from 'commander';
import { createProgram } from '../../src/cli/commands.ts';
import { readConfig } from '../../src/config/config.ts';
import { errorMessage } from '../../src/contract/text.ts';
import { createApp } from '../../src/server/app.tsx';
import * as messages from '../../src/workflows/messages.ts';
import { listTypedMembers } from './typed-members.ts';

export const RELEASED_SURFACE = new URL('../releases/surface.txt.gz', import.meta.url);

/** Returns everything that any release has offered. */
export function readReleasedSurface(): string[] {
  return gunzipSync(readFileSync(RELEASED_SURFACE)).toString().split('\n');
}

/** Lists everything that users and their programs can depend on, one line each. */
export async function listSurface(): Promise<string[]> {
  return [
    ...listTypedMembers(),
    ...listCommands(await createProgram(() => true), 'command'),
    ...listRoutes(),
    ...listVariables(),
    ...Object.values(messages)
      .filter((each) => 'type' in each)
      .map(({ type, name }) => `message ${type} ${name}`),
  ];
}

function listCommands(command: Command, parent: string): string[] {
  return [command.name(), ...command.aliases()].flatMap((name) => {
    const path = `${parent} ${name}`;
    const options = command.options.flatMap(({ short, long, argChoices = [] }) =>
      [short, long, ...argChoices.map((choice) => `${long} ${choice}`)].filter((flag) => flag !== undefined),
    );
    const positions = command.registeredArguments.map((_, index) => `ARGUMENT${index + 1}`);
    return [
      path,
      ...[...options, ...positions].map((word) => `${path} ${word}`),
      ...command.commands.flatMap((each) => listCommands(each, path)),
    ];
  });
}

function listRoutes(): string[] {
  // No request is served, so these only have to exist for the optional routes to be added.
  const page = { url: 'https://mandate.example', signIn: { issuer: 'https://id.example' } };
  const options = { store: {}, mandate: {}, slack: {}, github: {}, page };
  const { routes } = createApp(...([options, {}] as unknown as Parameters<typeof createApp>));
  return routes
    .filter(({ method }) => method !== 'ALL')
    .map(({ method, path }) => `route ${method} ${path.replaceAll(/:\w+/g, ':')}`);
}

/** Returns the variables that the error about an unknown setting lists. */
function listVariables(): string[] {
  try {
    readConfig({ MANDATE_: 'unknown' });
    return [];
  } catch (error) {
    return Array.from(errorMessage(error).matchAll(/[A-Z]+_[A-Z_]+/g), ([name]) => `setting ${name}`);
  }
}
