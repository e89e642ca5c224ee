// Stands in for `docker build`: runs the Dockerfile's steps with bubblewrap, in one folder per stage.
import { mkdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { ONLINE } from '../support/registries.ts';

export interface Image {
  readonly root: string;
  /** Entries such as NAME=value. */
  readonly env: string[];
  workdir: string;
  user: string;
  entrypoint: readonly string[];
}

const CONTEXT = fileURLToPath(new URL('../..', import.meta.url));
const PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Builds the image in `folder`. The program at `temporalPath` replaces the download of Temporal. */
export async function buildImage(folder: string, temporalPath: string): Promise<Image> {
  const dockerfile = await readFile(path.join(CONTEXT, 'Dockerfile'), 'utf8');
  const lines = dockerfile.replaceAll('\\\n', '').split('\n');
  const steps = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const base = path.join(folder, 'base');
  await createBase(base, dockerfile);

  let image = createBlankImage(base);
  for (const step of steps) {
    const [instruction, ...words] = step.split(' ');
    const argument = words.join(' ');
    switch (instruction) {
      case 'FROM':
        image = createBlankImage(path.join(folder, words[2] ?? 'image'));
        await execa('cp', ['--archive', base, image.root]);
        break;
      case 'WORKDIR':
        image.workdir = argument;
        await mkdir(path.join(image.root, argument), { recursive: true });
        break;
      case 'COPY':
        await copyFiles(image, words);
        break;
      case 'RUN':
        await runStep(image, argument, temporalPath);
        break;
      case 'ENV':
        image.env.push(...words);
        break;
      case 'USER':
        image.user = argument;
        break;
      case 'ENTRYPOINT':
        image.entrypoint = JSON.parse(argument) as string[];
        break;
      // The tests always pass a command.
      case 'CMD':
        break;
      default:
        throw new Error(`The test can't run this step of the Dockerfile: ${step}`);
    }
  }
  return image;
}

/** Returns the options of `bwrap` for a process that sees only the image's files and its own children. */
export function toSandboxOptions({ root }: Image): string[] {
  return ['--bind', root, '/', '--dev', '/dev', '--proc', '/proc', '--unshare-pid', '--die-with-parent'];
}

/** Returns the prefix for a command that runs with the image's user, working directory and variables. */
export function toCommandPrefix({ user, workdir, env }: Image): string[] {
  const [uid, gid] = user.split(':');
  return [
    ['/usr/bin/setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups', '--pdeathsig=keep'],
    ['/usr/bin/env', '--ignore-environment', `--chdir=${workdir}`, ...env],
  ].flat();
}

function createBlankImage(root: string): Image {
  return { root, env: [PATH], workdir: '/', user: '0:0', entrypoint: [] };
}

/** Imitates Node's slim image, with the libraries that Node needs. It also has tini, which Docker mounts for `--init`. */
async function createBase(root: string, dockerfile: string): Promise<void> {
  const [, version, suite] = /^FROM node:([\d.]+)-(\w+)-slim/m.exec(dockerfile) ?? [];
  if (suite === undefined) throw new Error("The Dockerfile doesn't start from Node's slim image.");
  // In a mount namespace, an interrupted debootstrap can't leave anything mounted.
  await execa('unshare', ['--mount', 'debootstrap', '--variant=minbase', '--include=libatomic1,tini', suite, root]);
  await execa('useradd', ['--root', root, '--uid', '1000', '--user-group', '--create-home', 'node']);
  const packages = [`node-linux-${process.arch}@${version}`, 'npm@11'];
  await execa('npm', ['install', '--global', '--prefix', path.join(root, 'usr/local'), ...packages], { env: ONLINE });
}

async function copyFiles({ root, workdir }: Image, words: readonly string[]): Promise<void> {
  const [, stage] = /^--from=(.+)/.exec(words[0] ?? '') ?? [];
  const origin = stage === undefined ? CONTEXT : path.join(root, '..', stage);
  const sources = words.slice(stage === undefined ? 0 : 1, -1).map((source) => path.join(origin, source));
  const target = path.join(root, path.resolve(workdir, words.at(-1) ?? ''));
  await mkdir(path.dirname(target), { recursive: true });
  for (const source of sources) {
    const contents = (await stat(source)).isDirectory() ? `${source}/.` : source;
    await execa('cp', ['--recursive', '--preserve=mode', contents, target]);
  }
}

async function runStep(image: Image, script: string, temporalPath: string): Promise<void> {
  const mounts = [
    ['--tmpfs', '/run'],
    ['--ro-bind', '/etc/hosts', '/etc/hosts'],
    ['--ro-bind', ONLINE.NODE_EXTRA_CA_CERTS || '/dev/null', '/run/certificates.pem'],
    ['--ro-bind', temporalPath, '/run/temporal'],
  ].flat();
  const env = [...image.env, 'NODE_EXTRA_CA_CERTS=/run/certificates.pem', 'TEMPORAL_CLI_PATH=/run/temporal'];
  const command = [...toCommandPrefix({ ...image, env }), 'sh', '-c', script];
  await execa('bwrap', [...toSandboxOptions(image), ...mounts, ...command], { stdin: 'ignore' });
}
