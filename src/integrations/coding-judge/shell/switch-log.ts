import type { SyntaxNode } from 'unbash';

/** Stands for the root of a checkout that the judge can't identify, as in `git -C "$REPO" switch main`. */
export const ANY_CHECKOUT = '*';

/** Returns a branch if it's certain. It's a function because few rules need the answer, which may have to come from git. */
export type LazyBranch = () => string | undefined;

export const UNCERTAIN: LazyBranch = () => undefined;

/** A point in a call after which some checkouts may be on another branch. */
export interface BranchSwitch {
  readonly roots: readonly string[];
  readonly getBranch: LazyBranch;
  readonly previous: BranchSwitch | undefined;
}

const LOOPS: readonly SyntaxNode['type'][] = ['For', 'Select', 'ArithmeticFor', 'While'];

/**
 * The branch switches of a call. A switch is only certain for the commands that `&&` joins to it, because
 * `git switch typo; git commit` commits on the old branch.
 */
export class SwitchLog {
  latest: BranchSwitch | undefined;

  add(root: string, getBranch: LazyBranch): void {
    this.latest = { roots: [root], getBranch, previous: this.latest };
  }

  /** Makes the switches after `start` uncertain for the commands that follow. */
  doubtSince(start: BranchSwitch | undefined): void {
    if (this.latest !== start) this.latest = { roots: this.#listRoots(start), getBranch: UNCERTAIN, previous: start };
  }

  /** Simulates a node. Its switches only stay certain if its success proves theirs. */
  track(node: SyntaxNode, simulate: () => string): string {
    const start = this.latest;
    const printed = LOOPS.includes(node.type) ? this.#trackLoop(simulate) : simulate();
    if (!isSingleCommand(node)) this.doubtSince(start);
    return printed;
  }

  /** A body may be simulated only once, but a switch at its end also affects the start of the next iteration. */
  #trackLoop(simulate: () => string): string {
    const roots: string[] = [];
    const top = { roots, getBranch: UNCERTAIN, previous: this.latest };
    this.latest = top;
    const printed = simulate();
    roots.push(...this.#listRoots(top));
    return printed;
  }

  #listRoots(start: BranchSwitch | undefined): string[] {
    const roots = new Set<string>();
    for (let each = this.latest; each !== undefined && each !== start; each = each.previous) {
      for (const root of each.roots) roots.add(root);
    }
    return [...roots];
  }
}

function isSingleCommand(node: SyntaxNode): boolean {
  if (node.type !== 'Pipeline') return node.type === 'Command';
  return node.commands.length === 1 && node.prefixes.every(({ type }) => type !== 'Negation');
}

/** Returns the last switch, up to `latest`, that may concern a checkout. */
export function findLastSwitch(latest: BranchSwitch | undefined, root: string): BranchSwitch | undefined {
  for (let each = latest; each !== undefined; each = each.previous) {
    if (each.roots.includes(root) || each.roots.includes(ANY_CHECKOUT)) return each;
  }
  return undefined;
}
