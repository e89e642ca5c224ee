import { realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { findRepository, findRulesFile } from './project.ts';

/** Returns the project whose budgets count in a folder. Worktrees share them, or each new one would refill them. */
export function findBudgetProject(folder: string): string {
  const file = findRulesFile(folder);
  const top = file === undefined ? folder : dirname(file);
  const repository = findRepository(top);
  const project = repository === undefined ? top : join(repository.main, relative(repository.root, top));
  try {
    return realpathSync(project);
  } catch {
    return project;
  }
}
