import { FAILURE, printRefusal } from '../../adapters/shared/hook-command.ts';
import {
  CLIENT_IDS,
  CODING_CLIENTS,
  PLACE_VARIABLES,
  type AgentClient,
  type CodingClient,
} from '../../../contract/coding-clients.ts';
import { QUIET_TOOLS } from '../../coding-judge/hook/quiet-tools.ts';
import { TEAM_KEY_FILE } from '../../coding-judge/secrets.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { QUIET_MARK, QUIET_VARIABLE, TEAM_FOLDER, UPDATE_MARK } from '../team/folder.ts';
import { LAUNCHER } from '../launcher/record.ts';
import { QUESTIONS_FOLDER } from '../terminal/open-questions.ts';
import { TOLD_FILE } from '../told-faults.ts';
import { MARK_TURN_END } from './turn-end-script.ts';
import { QUIET_FUNCTIONS, TARGET_FUNCTIONS } from './quiet-script.ts';
import { READ_SCOPE, USER_HOOK_SCRIPT } from './user-hook-script.ts';

/** Returns the branches of a shell's `case` for the clients that have a command. */
function listBranches(createCommand: (row: CodingClient, client: AgentClient) => string | undefined): string {
  return CLIENT_IDS.flatMap((client) => {
    const command = createCommand(CODING_CLIENTS[client], client);
    return command === undefined ? [] : [`  ${client}) ${command} ;;`];
  }).join('\n');
}

// Some clients run the call when a hook fails or prints nothing, so the script always prints an answer.
export function createHookScript(): string {
  const atTerminal = CLIENT_IDS.filter((client) => CODING_CLIENTS[client].attended === 'with a terminal');
  return `#!/bin/sh
# Written by "mandate init". Asks Mandate about a call of a coding agent. Without a quick answer, a program takes over.
# With "event", it reports the end of a turn or a session instead, and never fails.
folder=\${0%/*}
message=$(cat)
${READ_SCOPE}
allow=
case "$*" in
${listBranches(({ answers }) => answers.allow && `allow=${quoteForShell(answers.allow)}`)}
esac
# The end of a call matters only after a question in the terminal.
is_asked=
case $2$message in
  event*'"tool_input"'*)
    for question in "$folder/${QUESTIONS_FOLDER}"/*.*; do
      case $message in *"\\"\${question##*.}\\""*) [ ! -f "$question" ] || is_asked=1 ;; esac
    done
    [ -n "$is_asked" ] || exit 0 ;;
esac
# A run gives its coding agent a hook of its own.
if [ -S "$MANDATE_RUN_SOCKET" ]; then
  printf %s "$allow"
  exit 0
fi
session=
case $1 in
${listBranches(({ sessionVariable }) => sessionVariable && `session=$${sessionVariable}`)}
esac
${MARK_TURN_END}
${TARGET_FUNCTIONS}
${USER_HOOK_SCRIPT}
${QUIET_FUNCTIONS}
# Succeeds without a team, or if nothing of the team holds a reading tool and the copy of that is being updated.
is_team_quiet() {
  [ -f "$folder/${TEAM_KEY_FILE}" ] || return 0
  export ${QUIET_VARIABLE}=1
  [ -f "$folder/${TEAM_FOLDER}/${QUIET_MARK}" ] && read -r first last <"$folder/${TEAM_FOLDER}/${UPDATE_MARK}" &&
    now=$(date +%s) && [ "$first" -le "$now" ] && [ "$now" -lt "$last" ]
} 2>/dev/null
unset ${QUIET_VARIABLE}
case $message in
  *'"tool_name"'*'"tool_name"'* | *'"cwd"'*'"cwd"'* | *'"workspace_roots"'* | *${TEAM_KEY_FILE}*) ;;
  ${QUIET_TOOLS.map((tool) => `*'"cwd":"/'*'"tool_name":"${tool}"'*`).join(' | ')})
    cwd=\${message#*'"cwd":"'}
    cwd=\${cwd%%'"'*}
    if is_quiet "$cwd" && { [ "\${session:-$cwd}" = "$cwd" ] || is_quiet "$session"; } &&
      for_each_target is_target_quiet && is_team_quiet; then
      printf %s "$allow"
      exit 0
    fi ;;
esac
foreign=
if [ "$1" = claude ]; then
  # Copilot CLI and Cursor run this hook too. The program knows whether they have their own.
  foreign=$COPILOT_PROJECT_DIR
  case $message in *'"workspace_roots"'*) foreign=1 ;; esac
fi
# Grok Build runs the hooks of Claude Code and Cursor too.
[ "$1" = grok ] || foreign=$foreign$GROK_HOOK_EVENT
# Succeeds if the client has a terminal. Codex starts the shells between itself and this script without one.
has_terminal() {
  parent=$PPID
  for _ in 1 2 3 4; do
    read -r parent terminal name args <<PROCESS
$(ps -o ppid= -o tty= -ww -o args= -p "$parent")
PROCESS
    case $terminal in *[0-9]*) return 0 ;; esac
    # Usually its terminal, like its editor extension, leaves the work to a daemon. "codex exec" does not.
    case " $args " in *' app-server '*) return 0 ;; esac
    case \${name##*[/-]} in sh | [bd]ash | ash | [zkc]sh | tcsh | fish | nu | pwsh) ;; *) return 1 ;; esac
  done
  return 1
}
# With a team's server, the program judges each call.
team=
[ ! -f "$folder/${TEAM_KEY_FILE}" ] || team=1
if [ -n "$is_asked" ]; then
  : # A server would take this message for a new call.
elif [ -n "$team" ] || { read -r _ pid <"$folder/server.conf" && kill -0 "$pid"; } 2>/dev/null; then
  # Only Claude Code says whether a person sits at its terminal.
  case "$*$CLAUDE_CODE_SESSION_ATTENDED" in
    ${atTerminal.map((client) => `'${client} event'`).join(' | ')})
      ! has_terminal || export CLAUDE_CODE_SESSION_ATTENDED=1 ;;
  esac 2>/dev/null
  answer=
  [ -n "$foreign$team$scope" ] || answer=$(bash -p "$folder/post.bash" "$folder/server.conf" \\
    "$1" "$session" "$CLAUDE_CODE_SESSION_ATTENDED" ${PLACE_VARIABLES.join(' ')} 2>/dev/null <<MESSAGE
$message
MESSAGE
  ) || answer=
  case $answer in "mandate "*) answer=\${answer#mandate }; printf %s "\${answer:-$allow}"; exit 0 ;; esac
elif [ "$2" = event ] && [ ! -f "$folder/${TOLD_FILE}" ]; then
  # Without a server, only the end of a session is recorded.
  case $message in *'"'[Ss]essionEnd'"'* | *'"session.deleted"'* | *'"session_end"'*) ;; *) exit 0 ;; esac
fi
# Node would read these certificates at its start, which can take longer than the rest. The program passes them on.
if [ -z "$team" ] && [ -n "$NODE_EXTRA_CA_CERTS" ]; then
  export DEFERRED_CA_CERTS="$NODE_EXTRA_CA_CERTS"
  unset NODE_EXTRA_CA_CERTS
fi
# A subshell reads the launcher, because another shell would take a millisecond.
for attempt in hook hook-again; do
  (set -- "$attempt" "$@" $scope; . "$folder/${LAUNCHER.script}") 2>/dev/null <<MESSAGE && exit 0
$message
MESSAGE
done
[ -z "$unsure" ] || exit 0
case "$*" in
  *' event') ;;
${listBranches((_, client) => printRefusal(client, FAILURE))}
  *) ${printRefusal('claude', FAILURE)} ;;
esac
`;
}
