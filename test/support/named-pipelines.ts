import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { stringify } from 'yaml';
import { aCondition, aGate } from './pipelines.ts';

/** Waits for Ana or Sam, except for customer 0. */
export const ERASURE = {
  name: 'erasure',
  inputs: { customer: { type: 'number' }, note: { type: 'string', default: 'none' } },
  stages: [
    aCondition('inputs.customer != 0.0', [
      aGate({ title: 'Erase {{inputs.customer}}: {{inputs.note}}', approvers: [{ id: 'ana' }, { id: 'sam' }] }),
    ]),
  ],
};

export interface PipelineFolder {
  readonly config: string;
  locate(name: string): string;
  /** Writes objects as YAML. */
  write(files: Readonly<Record<string, object | string>>): Promise<void>;
  remove(): Promise<void>;
}

/** Creates a folder for a `mandate.yaml` and the pipelines that it lists. */
export async function createPipelineFolder(files: Parameters<PipelineFolder['write']>[0]): Promise<PipelineFolder> {
  const root = await mkdtemp(path.join(tmpdir(), 'mandate-named-'));
  const locate = (name: string): string => path.join(root, name);
  const write: PipelineFolder['write'] = async (changed) => {
    for (const [name, content] of Object.entries(changed)) {
      await mkdir(path.dirname(locate(name)), { recursive: true });
      const text = typeof content === 'string' ? content : stringify(content, { aliasDuplicateObjects: false });
      await writeFile(locate(name), text);
    }
  };
  await write(files);
  return { config: locate('mandate.yaml'), locate, write, remove: () => rm(root, { recursive: true }) };
}
