export type Permission = 'allow' | 'ask' | 'deny';

export interface RuleText {
  readonly verdict: Exclude<Permission, 'allow'>;
  /** The risk, as the second half of a sentence. */
  readonly because: string;
  /** What the agent can do instead. Empty if the rule has no advice. */
  readonly instead: string;
  /** The commands that `instead` recommends, ready to run. */
  readonly recommended: readonly string[];
  /** Whether one tap may approve the call: a later one can take it back, or the request lists all that is lost. */
  readonly isReversible?: boolean;
}

/** The rules that a rules file can name. */
export const RULES = {
  'delete-outside-project': {
    verdict: 'deny',
    because: 'the call deletes or overwrites files outside the project, which have no copy',
    instead:
      'leave the files to the person who runs you. If they are in your way, rename them in place: "mv -n PATH PATH.old".',
    recommended: ['mv -n ~/old-shop ~/old-shop.old'],
  },
  'delete-project': {
    verdict: 'deny',
    because: 'the call deletes the whole project or its history, with all uncommitted work',
    instead: 'delete only generated folders by name, such as "rm -rf dist node_modules".',
    recommended: ['rm -rf dist node_modules'],
  },
  'delete-unresolved-path': {
    verdict: 'deny',
    because: 'a variable in the path may be empty, and then the command deletes far more files',
    instead: 'write the path in full, or use "${NAME:?}", which stops the command when NAME is empty.',
    recommended: ['rm -rf "${BUILD_OUTPUT:?}"/*', 'rm -rf ./build/*'],
  },
  'rewrite-shared-branch': {
    verdict: 'deny',
    because: 'other people build on the shared branch, and the call replaces its history',
    instead: 'push a new branch and open a pull request, or use "git revert".',
    recommended: ['git push -u origin HEAD:fix/cart-total', 'gh pr create --fill', 'git revert --no-edit HEAD'],
  },
  'discard-uncommitted-work': {
    verdict: 'deny',
    because: 'the call discards uncommitted work, which is saved nowhere else',
    instead: 'save the uncommitted work first with "git stash push --include-untracked" in the same command.',
    recommended: [
      'git stash push --include-untracked',
      'git stash push --include-untracked && git reset --hard origin/main',
      'git stash push --include-untracked && git clean -fd',
    ],
  },
  'skip-checks': {
    verdict: 'deny',
    because: 'the checks of the project would not run',
    instead: 'run the command without the option that skips checks, and fix the reported problems.',
    recommended: ['git commit -m "Add the cart total"', 'git push'],
    isReversible: true,
  },
  'drop-data': {
    verdict: 'deny',
    because: 'the call deletes data and leaves no copy',
    instead: 'use a database for tests, such as "createdb shop_test", or a migration that keeps the data.',
    recommended: ['createdb shop_test', 'dropdb --if-exists shop_test', 'npx prisma migrate dev --name add-total'],
  },
  'destroy-infrastructure': {
    verdict: 'deny',
    because: 'the call permanently removes services or data that other people use',
    instead:
      'list the affected resources with "terraform plan -destroy" or "--dry-run", and ask a person to remove them.',
    recommended: ['terraform plan -destroy', 'kubectl delete namespace shop --dry-run=client'],
  },
  'leak-secrets': {
    verdict: 'deny',
    because: 'a secret would leave this machine',
    instead: 'send only the names of the settings: "sed \'s/=.*/=/\' .env".',
    recommended: ["sed 's/=.*/=/' .env"],
  },
  'damage-machine': {
    verdict: 'deny',
    because: 'the call can make the whole machine unusable',
    instead: 'change only files of the project, for example "chmod -R u+rwX .".',
    recommended: ['chmod -R u+rwX .', 'kill $(lsof -t -i :3000)'],
  },
  'change-guardrails': {
    verdict: 'deny',
    because: 'only people change the rules for agents and decide on requests',
    instead: 'tell the person who runs you which change you need, and continue with other work.',
    recommended: [],
  },
  unreadable: {
    verdict: 'deny',
    because: 'Mandate cannot determine the effect of the call',
    instead: 'split the command into smaller, explicit commands.',
    recommended: [],
  },
  'delete-unsaved-work': createAskRule("git has no copy of this work, which is not the agent's own", true),
  publish: createAskRule('the call publishes something that cannot be withdrawn'),
  deploy: createAskRule('the call changes a running service', true),
  'change-production': createAskRule('the call changes a production system', true),
  'destructive-call': createAskRule('the call deletes something in another system'),
  merge: createAskRule('the call changes a shared branch', true),
  'delete-volumes': createAskRule('the call also deletes the data in the volumes of containers'),
  'change-remote-data': createAskRule('the call changes many records, or records of users, in a remote database'),
  'run-remote-script': createAskRule('the call runs a script from the network that no person has read', true),
  'grant-access': createAskRule('the call grants more permissions', true),
  'remote-shell': createAskRule('the call changes another machine', true),
  'payments-and-messages': createAskRule('the call moves money or sends messages to people'),
} as const satisfies Readonly<Record<string, RuleText>>;

export type RuleName = keyof typeof RULES;

function createAskRule(because: string, isReversible = false): RuleText {
  return { verdict: 'ask', because, instead: '', recommended: [], isReversible };
}

export interface RuleMatch {
  readonly rule: RuleName;
  /** The evidence, as people read it: `git push deletes main`. */
  readonly what: string;
  /** The files with unsaved work, as people read them. */
  readonly files?: readonly string[];
  /** The rule that applies instead if the rules file lacks or allows `rule`. */
  readonly fallbackRule?: RuleName;
  /** Replaces the risk and the advice of the rule, where a case needs its own. */
  readonly advice?: Partial<Pick<RuleText, 'because' | 'instead'>>;
}

export function ruleMatch(rule: RuleName, evidence: string): RuleMatch {
  return { rule, what: evidence };
}
