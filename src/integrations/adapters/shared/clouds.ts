import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { z } from 'zod';
import type { Env } from '../../../files/client-places.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { readOptionalText } from '../../../files/read-file.ts';

/** A cloud that serves a client's models with credentials of its own. */
export interface Cloud {
  /** The variables with its settings and credentials. A `*` at the end matches the rest of a name. */
  readonly variables: readonly string[];
  /** Returns what a client needs for one turn. Throws if the user has no credentials. */
  open(env: Env): Promise<CloudAccess>;
}

export interface CloudAccess {
  readonly env: Readonly<Record<string, string>>;
  readonly hosts: readonly string[];
  /** Hidden files that the client must read. */
  readonly read: readonly string[];
}

const Exported = z.object({ AccessKeyId: z.string(), SecretAccessKey: z.string(), SessionToken: z.string().nullish() });
const KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];
const EXPORT_MS = 60_000;

/** Returns whether a variable that is a switch is on. */
export function isSwitchedOn(value: string | undefined): boolean {
  return /^(?:1|true|yes|on)$/i.test(value ?? '');
}

/** The client gets the keys of one profile, and never the folder with all of them. */
export const BEDROCK: Cloud = {
  variables: ['AWS_*', 'CLAUDE_CODE_SKIP_BEDROCK_AUTH'],
  async open(env) {
    const profile = env['AWS_PROFILE'] || 'default';
    const inHome = (name: string): string => path.join(env['HOME'] ?? getHomeFolder(), '.aws', name);
    const section = profile === 'default' ? profile : `profile ${profile}`;
    const settings = readSection(env['AWS_CONFIG_FILE'] ?? inHome('config'), section);
    const region = env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || settings['REGION'] || 'us-east-1';
    const stored = readSection(env['AWS_SHARED_CREDENTIALS_FILE'] ?? inHome('credentials'), profile);
    const keys = isSwitchedOn(env['CLAUDE_CODE_SKIP_BEDROCK_AUTH'])
      ? pick(env, ['CLAUDE_CODE_SKIP_BEDROCK_AUTH'])
      : (pick(env, ['AWS_BEARER_TOKEN_BEDROCK']) ?? pick(env, KEYS) ?? pick(stored, KEYS) ?? (await exportKeys(env)));
    if (keys === undefined)
      throw new Error(
        `Bedrock is switched on, but the AWS profile ${profile} has no credentials. Set AWS_BEARER_TOKEN_BEDROCK, or log in with: aws sso login`,
      );
    return {
      env: { ...pick(env, ['AWS_CA_BUNDLE']), ...keys, AWS_REGION: region },
      hosts: ['bedrock-runtime', 'bedrock'].map((service) => `${service}.${region}.amazonaws.com`),
      read: [],
    };
  },
};

/** The client gets one file of credentials, and renews its tokens itself. */
export const VERTEX: Cloud = {
  variables: [
    'CLOUD_ML_REGION',
    'VERTEX_REGION_*',
    'GOOGLE_APPLICATION_CREDENTIALS',
    'GOOGLE_CLOUD_*',
    'GCLOUD_PROJECT',
    'CLOUDSDK_CONFIG',
    'CLAUDE_CODE_SKIP_VERTEX_AUTH',
  ],
  async open(env) {
    const folder = env['CLOUDSDK_CONFIG'] || path.join(env['HOME'] ?? getHomeFolder(), '.config/gcloud');
    const file = env['GOOGLE_APPLICATION_CREDENTIALS'] || path.join(folder, 'application_default_credentials.json');
    const needsFile = !isSwitchedOn(env['CLAUDE_CODE_SKIP_VERTEX_AUTH']) && !env['GOOGLE_API_KEY'];
    if (needsFile && !existsSync(file))
      throw new Error(
        `Vertex AI is switched on, but ${file} does not exist. Log in with: gcloud auth application-default login`,
      );
    const names = Object.keys(env).filter((name) =>
      /^(?:CLOUD_ML_REGION|VERTEX_REGION_.*|GOOGLE_CLOUD_.*|GCLOUD_PROJECT|CLAUDE_CODE_SKIP_VERTEX_AUTH)$/.test(name),
    );
    const regions = names.filter((name) => /REGION|LOCATION/.test(name)).flatMap((name) => env[name] || []);
    const services = ['aiplatform', 'oauth2', 'sts', 'iamcredentials', 'www'];
    const regional = ['us-east5', ...regions].flatMap((region) => [`${region}-aiplatform`, `aiplatform.${region}.rep`]);
    return {
      env: { ...pick(env, names), ...(needsFile && { GOOGLE_APPLICATION_CREDENTIALS: file }) },
      hosts: [...services, ...regional].map((name) => `${name}.googleapis.com`),
      read: needsFile ? [file] : [],
    };
  },
};

/** Returns the variables that are set, or undefined if none is. */
function pick(env: Env, names: readonly string[]): Record<string, string> | undefined {
  const entries = names.flatMap((name) => (env[name] ? [[name, env[name]] as const] : []));
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Returns a section of a file of AWS, with names in capitals as for variables. */
function readSection(file: string, name: string): Env {
  const section = readOptionalText(file)
    .split(/^\s*\[/m)
    .find((each) => each.startsWith(`${name}]`));
  const settings = [...(section ?? '').matchAll(/^(\w+)[ \t]*=[ \t]*(\S+)/gm)];
  return Object.fromEntries(settings.map(([, key = '', value]) => [key.toUpperCase(), value]));
}

/** The command line of AWS knows single sign-on and roles, and renews their keys. */
async function exportKeys(env: Env): Promise<Record<string, string> | undefined> {
  try {
    const args = ['configure', 'export-credentials', '--format', 'process'];
    const { stdout } = await promisify(execFile)('aws', args, { env, timeout: EXPORT_MS });
    const { AccessKeyId: id, SecretAccessKey: key, SessionToken: token } = Exported.parse(JSON.parse(stdout));
    return { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key, ...(token && { AWS_SESSION_TOKEN: token }) };
  } catch {
    return undefined;
  }
}
