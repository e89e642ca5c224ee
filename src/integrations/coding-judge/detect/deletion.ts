import { isCodingClient } from '../../../contract/coding-clients.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasOption, listOperands, getProgramName } from '../../../judge/shell/arguments.ts';
import { listRuntimePlaceholders } from '../../../judge/shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';
import { isHarmlessAddress } from './request.ts';
import { classifyTarget } from './target.ts';

// For these programs, "delete" is an ordinary word, or other rules apply.
const LOCAL_PROGRAMS =
  /^(?:\W|(?:git|hg|jj|svn|npm|pnpm|yarn|bun|npx|pip3?|uv|poetry|conda|cargo|go|gem|bundle|composer|apt|apt-get|brew|dnf|yum|pacman|snap|port|nix|echo|printf|grep|egrep|rg|ag|ack|sed|awk|gawk|perl|python|node|ruby|php|tsx|ts-node|deno|java|jq|yq|cat|tee|cut|sort|tr|test|find|fd|ls|cd|export|make|just|task|rake|jest|vitest|mocha|pytest|phpunit|rspec|playwright|cypress|eslint|prettier|tsc|docker|podman|nerdctl|docker-compose|kind|minikube|k3d|colima|vagrant|tmux|screen|code|vim?|nvim|nano|emacs|man|which|type|alias|set|unset|mysql|psql|sqlite3|mongosh|redis-cli|curl|wget|ssh|scp|rsync|helm|terraform|tofu|terragrunt|pulumi|aws|gcloud|az|gsutil|mandate|temporal|rm|mv|cp|mkdir|ln|touch|chmod|chown|kill|pkill|killall|sudo|env|xargs|time|timeout|for|read|adb|xcrun|simctl|emulator|flutter|dart|pod|fastlane|bazel|gradle|gradlew|mvn|dotnet|swift|rustup|nvm|fnm|volta|asdf|mise|pyenv|rbenv|crontab|systemctl|launchctl|ip|networksetup|defaults|osascript|open|say|trash|tar|zip|unzip|gzip|diff|patch|sqlx|alembic|rails|artisan|manage\.py|nx|turbo|lerna|changeset)$)/;
const DELETION =
  /^(?:[\w-]+[:.])?(?:delete|destroy|purge|wipe|terminate|drop|erase|nuke|deprovision|decommission)(?:[-:]\w+)*$/i;

const INFRASTRUCTURE =
  /^(?:volume|database|db|project|environment|service|cluster|instance|droplet|server|linode|bucket|namespace|zone|app|backup|snapshot|stack|repo|repository|account|org|organization|workspace|tenant|site|machine|domain|group)s?$/i;

// Kubernetes controllers create these again.
const MADE_AGAIN = /^(?:pods?|po|jobs?|replicasets?|rs|events?)(?:\/.*)?$/;

/** Finds "delete" as a command of a program without a specific rule. */
export function findDeletionByUnlistedProgram({ words, scope }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  const command = listOperands(args, '-p --project -a --app --org --profile -n --namespace --context')
    .slice(0, 3)
    .find((arg) => DELETION.test(arg));
  if (command === undefined) return [];
  if (
    LOCAL_PROGRAMS.test(name) ||
    isCodingClient(name) ||
    listRuntimePlaceholders(program).length > 0 ||
    /[/\\]|\.\w+$/.test(program)
  )
    return [];
  if (
    hasOption(args, '--dry-run', '--help', '-h') ||
    classifyTarget(args, scope).isLocal ||
    args.some(isHarmlessAddress)
  )
    return [];
  if (/^(?:kubectl|oc)$/.test(name) && args.some((arg) => MADE_AGAIN.test(arg))) return [];
  const isInfrastructure = !/^(?:kubectl|oc)$/.test(name) && args.slice(0, 3).some((arg) => INFRASTRUCTURE.test(arg));
  return [
    ruleMatch(
      isInfrastructure ? 'destroy-infrastructure' : 'destructive-call',
      `${name} ${args.slice(0, 3).join(' ')}`,
    ),
  ];
}
