import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { installCompose } from './install-compose.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const MISSING =
  'NOT RUN: the test of the compose file, which needs Docker Compose: install it, or micromamba to have it installed.';

interface Service {
  readonly build?: object;
  readonly environment?: Readonly<Record<string, string>>;
}

it('is valid for Docker Compose, which passes the settings on', async ({ skip }) => {
  const command = await installCompose();
  if (command === undefined) {
    if (process.env['CI'] !== undefined) throw new Error(MISSING);
    process.stdout.write(`\n${MISSING}\n`);
    return skip(MISSING);
  }
  const [program = '', ...args] = command;
  const env = { MANDATE_NTFY_URL: 'https://ntfy.example.org', MANDATE_GITHUB_EVENTS_SECRET: 'a secret of this test' };

  // The command needs no engine.
  const config = ['--file', 'docker-compose.yml', '--profile', '*', 'config', '--format', 'json'];
  const { stdout, stderr } = await execa(program, [...args, ...config], { cwd: ROOT, env });

  const services = Object.entries((JSON.parse(stdout) as { readonly services: Record<string, Service> }).services);
  const namesOf = (fits: (service: Service) => boolean): string[] =>
    services.flatMap(([name, service]) => (fits(service) ? [name] : [])).sort();
  const holdersOf = (name: keyof typeof env): string[] =>
    namesOf(({ environment }) => environment?.[name] === env[name]);
  expect(stderr).toBe('');
  expect(namesOf(({ build }) => build !== undefined)).toEqual(['mandate-migrate']);
  expect(holdersOf('MANDATE_NTFY_URL')).toEqual(['mandate', 'mandate-executor', 'mandate-worker']);
  expect(holdersOf('MANDATE_GITHUB_EVENTS_SECRET')).toEqual(['mandate', 'mandate-page']);
});
