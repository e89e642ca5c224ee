import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Within a group, Vitest starts large files first. Files of no group come last: they are short, and fill the gaps.
const GROUPS = [
  // The soak polls and retries for as long as it runs, so it costs least beside files that start few processes.
  /\/soak\.long\./,
  /\/test\/(?:git|server|workflows)\/.*\.all\./,
  // These take minutes, and some only wait, which is free while others need the processor.
  /\/(?:install|python|frameworks|timers|sleep)\.long\./,
  /\.long\./,
  /\/test\/(?:agent-runtime|calls|cli|examples|hook|mcp|operations|temporal-plugin)\/.*\.all\./,
];

/** Orders the files so that no slow one runs alone at the end. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

function rank({ moduleId }: TestSpecification): number {
  const group = GROUPS.findIndex((pattern) => pattern.test(moduleId));
  return group === -1 ? GROUPS.length : group;
}
