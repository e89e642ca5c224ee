import { BaseSequencer, type TestSpecification } from 'vitest/node';

// These files are small, but take minutes. Vitest starts large files first, so they would run alone at the end.
const SLOW = /\/(?:soak|install|set-back|restarts|situations|whole-task)\.long\.test\.ts$/;

export class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (SLOW.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}
