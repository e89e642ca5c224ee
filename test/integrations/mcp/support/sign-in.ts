import { onTestFinished } from 'vitest';
import { built } from '../../../cli/support/built.ts';
import { startProcess, type Ended } from '../../../cli/support/running.ts';
import { until } from '../../../support/until.ts';

async function followRedirect(link: string): Promise<string> {
  return (await fetch(link, { redirect: 'manual' })).headers.get('location') ?? '';
}

/** Runs a command that signs in. The person's browser is on this machine, or they paste its last address. */
export async function runSignIn(
  world: { readonly cli: { readonly folder: string } },
  project: { readonly folder: string },
  args: readonly string[],
  { isPasted = false, env = {}, browse = followRedirect } = {},
): Promise<Ended> {
  const all = { PATH: process.env['PATH'], HOME: project.folder, MANDATE_DATA: world.cli.folder, ...env };
  const running = startProcess(await built(), ['mcp', ...args], all, project.folder);
  onTestFinished(() => running.kill());
  const link = await until('the link', () => /^ {2}(http\S+state=\S+)\n/m.exec(running.output.stdout)?.[1]);
  const redirect = await browse(link);
  const foreign = redirect.replace('state=', 'state=x').replace('code=', 'code=x');
  for (const address of [foreign, redirect]) {
    if (isPasted) running.type(address);
    else await fetch(address);
  }
  return running.ended();
}
