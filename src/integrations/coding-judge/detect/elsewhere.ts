import { ruleMatch, type RuleMatch } from '../../../judge/rules.ts';
import {
  hasOption,
  listOperands,
  getOptionValue,
  getProgramName,
  countArgumentsBeforeOperands,
} from '../../../judge/shell/arguments.ts';
import type { Invocation } from '../shell/visitor.ts';
import { namesHost } from '../windows/paths.ts';
import { isHarmlessAddress } from './request.ts';

const ONLY_READS =
  /^(?:cat|tail|head|less|more|grep|egrep|zgrep|rg|ls|ll|find|df|du|free|uptime|ps|top|htop|journalctl|dmesg|wc|sort|uniq|cut|awk|sed|tr|jq|stat|file|which|whoami|id|hostname|hostnamectl|uname|date|echo|printf|pwd|cd|test|\[|true|false|exit|env|printenv|ss|netstat|lsof|ip|ifconfig|ping|dig|nslookup|host|traceroute|w|who|last|lscpu|lsblk|blkid|mount|nproc|vmstat|iostat|sar|md5sum|sha256sum|diff|tree|zcat|export|sleep|sudo|timeout|time|nvidia-smi|node|python3?|psql|mysql|mongosh|redis-cli|pg_dump|mysqldump|tar|crontab|basename|dirname|readlink|realpath|command|type|history|strings|getent|pgrep|pidof|seq|base64|xxd|od|column|nl|tac|rev|comm|cmp|yq|read|set|local|:|groups|lsb_release|lsmod|lspci|lsusb|findmnt|apt-cache|dpkg-query|timedatectl|zless|xargs)$/;
const READING_WORD = /^(?:status|list|show|version|logs|info|describe)$/;
const READING_COMMANDS: Readonly<Record<string, RegExp>> = {
  systemctl: /^(?:status|is-\w+|list-\w+|show|cat)$/,
  service: /^.*$/,
  docker: /^(?:ps|logs|inspect|images|stats|top|version|info|port|diff|events|compose|exec|container)$/,
  podman: /^(?:ps|logs|inspect|images|stats|top|version|info)$/,
  kubectl: /^(?:get|describe|logs|top|explain|version|api-resources|config|cluster-info|auth|events|diff)$/,
  git: /^(?:status|log|diff|show|branch|rev-parse|remote|describe|fetch|ls-files|ls-remote|blame|shortlog|stash|tag)$/,
  pm2: /^(?:list|ls|logs|status|show|describe|monit|jlist|info)$/,
  supervisorctl: /^(?:status|tail|avail)$/,
  nginx: /^-[tTvV]$/,
  curl: /^.*$/,
  npm: /^(?:ls|list|view|outdated|audit|config|version)$/,
  ufw: /^status$/,
  apt: /^(?:list|show|search|policy)$/,
  dpkg: /^-[lLsS]$/,
};
const CHANGES_BY_OPTION: Readonly<Record<string, RegExp>> = {
  sed: /^(?:-i|--in-place)/,
  find: /^-(?:delete|exec\w*|ok\w*)$/,
  crontab: /^(?!-l$)/,
  tar: /^-?-?\w*x/,
  curl: /^(?:-X(?:POST|PUT|PATCH|DELETE)?|-d|--data\S*|-F|-T)$/,
  ip: /^(?:add|del|set|flush)$/,
  node: /^(?!-v$|--version$)/,
  python: /^(?!-V$|--version$)/,
  python3: /^(?!-V$|--version$)/,
  dmesg: /^-[cC]$/,
  hostname: /^[^-]/,
  history: /^-[cdw]/,
  timedatectl: /^set-/,
};

/** Finds remote shells, uploads, and remote commands that do more than read. */
export function findRemoteActivity({ words, input, scope, isCarrier }: Invocation): readonly RuleMatch[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program);
  const { host } = scope.place;
  if (host !== undefined) {
    return isCarrier || isAssumedReadOnly(name, args) ? [] : [ruleMatch('remote-shell', `${name} on ${host}`)];
  }
  switch (name) {
    case 'ssh':
    case 'autossh':
    case 'mosh': {
      const [target = ''] = args.slice(
        countArgumentsBeforeOperands(args, '-b -c -D -E -e -F -I -i -J -L -l -m -O -o -p -Q -R -S -W -w'),
      );
      const opensShell =
        !isCarrier &&
        target !== '' &&
        !hasOption(args, '-N', '-V', '-G', '-O', '-Q') &&
        !/^git@|@(?:github|gitlab|bitbucket)\./.test(target);
      return opensShell && !isHarmlessAddress(target) ? [ruleMatch('remote-shell', `opens a shell on ${target}`)] : [];
    }
    case 'scp':
    case 'rsync': {
      const target = listOperands(args, '-i -P -F -o -e --exclude --include --rsh --filter').at(-1) ?? '';
      const isRemote =
        namesHost(target, scope.platform) &&
        !/^[^:]*:\\/.test(target) &&
        !hasOption(args, '--dry-run', ...(name === 'rsync' ? ['-n'] : []));
      return isRemote && !isHarmlessAddress(target)
        ? [ruleMatch('remote-shell', `${name} changes files on ${target}`)]
        : [];
    }
    case 'sftp':
    case 'ftp':
    case 'lftp':
      return /\b(?:put|mput|mirror -R|rm|rename|mkdir)\b/.test([input, ...args].join('\n'))
        ? [
            ruleMatch(
              'remote-shell',
              `${name} changes files on ${listOperands(args, '-P -i -o -e -u')[0] ?? 'another machine'}`,
            ),
          ]
        : [];
    case 'ansible':
    case 'pssh':
    case 'salt':
      return /^(?:ping|setup)$/.test(getOptionValue(args, '-m') ?? '') ||
        hasOption(args, '--version', '--help', '--list-hosts', '--check')
        ? []
        : [ruleMatch('remote-shell', `${name} runs commands on other machines`)];
    default:
      return [];
  }
}

function isAssumedReadOnly(name: string, args: readonly string[]): boolean {
  if (args.length === 1 && /^(?:--version|-[vV]|--help)$/.test(args[0] ?? '')) return true;
  if (name in Object.prototype) return false;
  if (args.some((arg) => CHANGES_BY_OPTION[name]?.test(arg) === true)) return false;
  const commands = READING_COMMANDS[name];
  if (commands === undefined) return ONLY_READS.test(name) || READING_WORD.test(args[0] ?? '');
  const [command = '', second = ''] =
    name === 'nginx' || name === 'dpkg' ? args : listOperands(args, '-n --namespace -f --context -C');
  if (name === 'service') return second === 'status';
  if (name === 'docker' && /^(?:compose|container)$/.test(command))
    return /^(?:ps|logs|config|top|ls|exec|images|inspect)$/.test(second);
  if (name === 'git' && /^(?:stash|branch|remote|tag)$/.test(command))
    return /^(?:|list|show)$/.test(second) || args.includes('-v');
  return commands.test(command);
}
