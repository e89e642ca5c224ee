import { listPrivateFiles } from '../config/secret-files.ts';

/** What workers know about their process. */
export interface Host {
  /** The variables of the process itself, so that a credential which a worker removes is gone for its programs too. */
  readonly env: NodeJS.ProcessEnv;
  /** The working folder, for runs that name none. */
  readonly startFolder: string;
  /** The configuration file and the files of secrets, which the sandbox hides. */
  readonly privateFiles: readonly string[];
}

/** Call it before any setting is removed from `env`, because only the settings say where the private files are. */
export function describeHost(env: NodeJS.ProcessEnv, startFolder: string): Host {
  return { env, startFolder, privateFiles: listPrivateFiles(env) };
}
