import type { Config } from '../config/config.ts';
import { formatPath } from '../contract/issues.ts';
import type { NamedPipeline } from '../contract/run/named-pipeline.ts';
import type { InputSpec, Pipeline } from '../contract/run/pipeline.ts';
import { listPlaceholders, listTexts } from '../policy/run/template.ts';
import { ownValue } from '../values/own-value.ts';
import { readValidPipeline } from './load-pipeline.ts';
import { InvalidPipelineFile } from './pipeline-file.ts';

/** Reads the configured pipelines. An invalid file only disables its own, so that open runs can still be decided. */
export async function readNamedPipelines(config: Config, warn: (text: string) => void): Promise<NamedPipeline[]> {
  const named: NamedPipeline[] = [];
  for (const entry of config.pipelines) {
    try {
      const pipeline = await readValidPipeline(entry.file, config);
      const fault = pipeline.name === entry.name ? findFreeChoice(pipeline) : `its name is ${pipeline.name}`;
      if (fault !== undefined) throw new InvalidPipelineFile(`${entry.file}: ${fault}`, []);
      named.push({ ...entry, pipeline });
    } catch (error) {
      if (!(error instanceof InvalidPipelineFile)) throw error;
      warn(`nobody can start the pipeline ${entry.name}. ${error.message}`);
      named.push(entry);
    }
  }
  return named;
}

const GUARDED: readonly unknown[] = ['approvers', 'escalation', 'scope', 'command', 'setup', 'environment'];

/** Starters must not be able to pick their own approver, widen the scope with `*`, or name a file on the server. */
function findFreeChoice({ inputs, stages }: Pipeline): string | undefined {
  const [path] = Object.entries(inputs).find(([, spec]) => hasFreePath(spec)) ?? [];
  if (path !== undefined) return `inputs.${path} lets a starter name any file; give it choices`;
  const isBounded = (name: string): boolean => {
    const [root, input = ''] = name.split('.');
    const spec = root === 'inputs' ? ownValue(inputs, input) : undefined;
    return name === 'run.requester' || root === 'artifacts' || spec?.choices !== undefined || spec?.type === 'number';
  };
  for (const { place, text } of listTexts({ stages })) {
    const free =
      place.some((part) => GUARDED.includes(part)) && listPlaceholders(text).find((name) => !isBounded(name));
    if (free) return `${formatPath(place)} uses {{${free}}}, which a starter could choose; use an input with choices`;
  }
  return undefined;
}

function hasFreePath({ type, choices, entries, fields = {} }: InputSpec): boolean {
  return choices === undefined && (type === 'path' || [entries ?? [], Object.values(fields)].flat().some(hasFreePath));
}
