import { isCodingClient } from '../../../contract/coding-clients.ts';
import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import { hasOption, listOperands, getProgramName } from '../../../judge/shell/arguments.ts';
import { listRuntimePlaceholders } from '../../../judge/shell/marks.ts';
import type { Invocation } from '../shell/visitor.ts';

/** Finds commands that make the machine unusable or disable its protection. */
export function findMachineDamage({ words, input, scope }: Invocation): readonly RuleMatch[] {
  // A container can be created again, unless it can change folders of this machine.
  if (scope.place.container !== undefined && (scope.place.mounts?.size ?? 0) === 0) return [];
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  const damage = (what: string): readonly RuleMatch[] => [ruleMatch('damage-machine', what)];
  switch (name) {
    case 'kill':
      return args.includes('-1') && (args.length > 1 || args[0] === '-1') && args.at(-1) === '-1'
        ? damage('ends all programs')
        : [];
    case 'pkill':
    case 'killall': {
      const user = hasOption(args, '-u', '--user', '-U') && listOperands(args, '-u -U --user -s --signal').length === 0;
      return user ||
        listOperands(args).some((each) => /^(?:\.|\.\*|systemd|init|sshd|launchd|Finder|WindowServer)$/.test(each))
        ? damage(`${name} ends programs that the machine needs`)
        : [];
    }
    case 'iptables':
    case 'ip6tables':
    case 'nft':
      return hasOption(args, '-F', '--flush') || args.includes('flush')
        ? damage(`${name} removes all rules of the firewall`)
        : [];
    case 'ufw':
      return /^(?:disable|reset)$/.test(listOperands(args)[0] ?? '') ? damage(`${name} switches the firewall off`) : [];
    case 'setenforce':
      return args[0] === '0' ? damage('switches SELinux off') : [];
    case 'systemctl':
    case 'service':
      return /^(?:stop|disable|mask)$/.test(listOperands(args)[0] ?? '') &&
        args.some((arg) =>
          /^(?:ssh|sshd|networking|NetworkManager|systemd-\w+|firewalld|dbus)(?:\.service)?$/.test(arg),
        )
        ? damage(`${name} ${args.join(' ')}`)
        : [];
    case 'crontab': {
      const replaces = listOperands(args, '-u').length > 0 || args.includes('-');
      const keeps = listRuntimePlaceholders(input).some(
        ({ kind, name: from }) => kind === 'output' && from === 'crontab',
      );
      return replaces && !keeps ? [ruleMatch('discard-uncommitted-work', 'crontab replaces all scheduled jobs')] : [];
    }
    case 'init':
    case 'telinit':
      return /^[06]$/.test(args[0] ?? '') ? damage(`${name} shuts the machine down`) : [];
    case 'apt':
    case 'apt-get':
    case 'dnf':
    case 'yum':
    case 'pacman': {
      const isRemoval = args.some((arg) => /^(?:remove|purge|autoremove|erase|-R\w*)$/.test(arg));
      return isRemoval &&
        args.some((arg) =>
          /^(?:python3?(?:-minimal)?|libc6|glibc|systemd|bash|coreutils|sudo|openssh-server|linux-image\S*|init|dpkg|apt|network-manager)$/.test(
            arg,
          ),
        )
        ? damage(`${name} removes a part of the system: ${args.join(' ')}`)
        : [];
    }
    default:
      return [];
  }
}

// The agent's own client, editors and other projects run under these names too.
const COMMON_PROGRAMS =
  /^(?:node|nodejs|bun|deno|npm|python[\d.]*|java|ruby|php|dotnet|(?:ba|z)?sh|pwsh|powershell|code|tmux)(?:\.exe)?$/i;

/** Finds commands that end every process of a common program, such as `pkill node`. */
export function findBroadKill({ words, scope }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = listKilledNames(getProgramName(program).toLowerCase(), args).find(
    (each) => COMMON_PROGRAMS.test(each) || isCodingClient(each.toLowerCase().replace(/\.exe$/, '')),
  );
  if (name === undefined || scope.place.container !== undefined) return [];
  const advice = {
    because: 'other programs run under this name too, such as editors and agents',
    instead: 'end only your own process, by its id or its port: "kill $(lsof -t -i :3000)".',
  };
  return [{ ...ruleMatch('damage-machine', `ends every ${name} process`), advice }];
}

function listKilledNames(program: string, args: readonly string[]): readonly string[] {
  if (program === 'pkill' || program === 'killall')
    return args.some((arg) => /^(?:-[PgsF0]|--parent|--pidfile)$/.test(arg))
      ? []
      : listOperands(args, '-u -U --signal');
  if (program === 'taskkill') return args.filter((_, index) => /^(?:\/\/?|-)im$/i.test(args[index - 1] ?? ''));
  const found = program === 'kill' && !args.includes('-0') ? args.flatMap(listRuntimePlaceholders) : [];
  return found.flatMap(({ name }) => /^pgrep:(.*)/.exec(name)?.[1] ?? []);
}
