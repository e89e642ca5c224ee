import { CHECK_COMMAND } from '../../coding-judge/hook/check.ts';
import { PERSONAL_HOOK, PROJECT_HOOK_PATTERN, PROJECT_MARK, TEAM_HOOK, USER_HOOK } from '../../../files/hook/folder.ts';
import { HOOKED_PROJECTS_FILE } from '../../coding-judge/hook/initialized.ts';
import { VISITORS_FOLDER } from '../user-hook.ts';

/**
 * The part of the hook's script for the hook in the user's settings of Claude Code, which runs in every folder. It ends
 * the script for a message that concerns no hooked project. If only the program can tell, it sets `scope`.
 */
export const USER_HOOK_SCRIPT = `# Sets "main" to the main checkout of the worktree at $1, and otherwise to $1.
find_main() {
  main=$1
  [ -f "$1/.git" ] && read -r _ git <"$1/.git" || return 0
  case $git in /*) ;; *) git=$1/$git ;; esac
  case $git in */.git/worktrees/*) main=\${git%/.git/worktrees/*} ;; esac
}
# Succeeds if Claude Code also runs a hook from the settings of the project in which it has started.
has_project_hook() {
  at=$session
  while [ -n "$at" ] && [ ! -e "$at/.git" ]; do at=\${at%/*}; done
  find_main "\${at:-$session}"
  set --
  for file in "$session/${TEAM_HOOK}" "$session/${PERSONAL_HOOK}" "$main/${PERSONAL_HOOK}"; do
    [ ! -f "$file" ] || set -- "$@" "$file"
  done
  [ $# != 0 ] && grep -qsE '${PROJECT_HOOK_PATTERN}' "$@"
}
# Succeeds if a folder is in a project in which "mandate init" has run.
is_hooked() {
  at=$1
  while [ -n "$at" ]; do
    find_main "$at"
    for top in "$at" "$main"; do
      case $newline$projects in *"$newline$top$newline"*) return ;; esac
      [ -e "$top/${PROJECT_MARK}" ] || continue
      # The project has moved, and sessions outside must know its new name.
      { printf '%s\\n' "$top" >>"$folder/${HOOKED_PROJECTS_FILE}"; } 2>/dev/null
      return 0
    done
    at=\${at%/*}
  done
  return 1
}
# Succeeds if a call from outside may act in a folder: it names the folder, or is a command that runs above it.
may_reach() {
  is_above=
  case $1 in "\${cwd%/}"/*) is_above=1 ;; esac
  case $is_above$input in '1{"command":'*) return 0 ;; esac
  # A command may quote the rest of the name, as in "my\\ shop".
  name=\${1##*/}
  name=\${name%%[\\ \\(\\)\\&\\']*}
  case $input in *"$name"$ends* | *"$name/"*) ;; *) return 1 ;; esac
  [ -z "$is_above" ] || return 0
  case $input in *"\${1%/*}/$name"* | *../* | *'~/'* | *HOME*) return 0 ;; esac
  # The name may be that of a folder here, such as "src/shop".
  unsure=1
  return 1
}
# Succeeds if a call names a folder above $1 as a whole, as in "grep -r KEY ~/code".
names_parent() {
  at=\${1%/*}
  while [ -n "$at" ]; do
    case $input in *"/\${at##*/}"$ends* | *"/\${at##*/}/"$ends*) return 0 ;; esac
    [ "$at" != "$HOME" ] || case $input in *'~'$ends* | *'~/'$ends* | *HOME$ends* | *HOME/$ends*) return 0 ;; esac
    at=\${at%/*}
  done
  return 1
}
ends='[!A-Za-z0-9/._-]'
# Succeeds if the path of a file tool leads to no hooked project, and a search finds none below it.
is_target_outside() {
  ! is_hooked "$real" || return 1
  case $message in *'"tool_name":"Grep"'*) [ -d "$target" ] || return 0 ;; *) return 0 ;; esac
  case $newline$projects in *"$newline$real/"*) return 1 ;; esac
}
may_visit() {
  input=\${message#*'"tool_input":'}
  while read -r top; do
    [ -n "$top" ] || continue
    may_reach "$top" && unsure= && return
    names_parent "$top" && unsure=1
    for file in "$top"/.git/worktrees/*/gitdir; do
      [ -f "$file" ] && read -r git <"$file" && may_reach "\${git%/.git}" && unsure= && return
    done
  done <<PROJECTS
$projects
PROJECTS
  # These may lead into a project through a link or a wildcard. Without Node, such a call still runs.
  case $input in
    '{"command":'*) case $input in *'cd '* | *'pushd '* | *' -C '* | *..*) unsure=1 ;; esac ;;
    *) for_each_target is_target_outside || unsure=1 ;;
  esac
  [ -n "$unsure" ]
}
unsure=
if [ -n "$scope" ] && [ -z "$is_asked" ]; then
  newline='
'
  projects=
  { while IFS= read -r top; do projects=$projects$top$newline; done <"$folder/${HOOKED_PROJECTS_FILE}"; } 2>/dev/null
  cwd=\${message#*'"cwd":"'}
  cwd=\${cwd%%'"'*}
  case $message in *'"command":"${CHECK_COMMAND}"'*) cwd= ;; esac
  case \${session:-/}$newline$cwd in
    *\\\\*) ;;
    /*"$newline"/*)
      [ -z "$session" ] || ! has_project_hook || exit 0
      if is_hooked "\${session:-$cwd}"; then scope=
      elif [ "$2" = event ]; then
        id=\${message#*'"session_id":"'}
        [ -e "$folder/${VISITORS_FOLDER}/session-\${id%%'"'*}" ] || exit 0
      else is_hooked "$cwd" || may_visit || exit 0
      fi ;;
  esac
fi`;

/** Moves the last argument of that hook into `scope`, so that the others are those of every hook. */
export const READ_SCOPE = `scope=
case "$*" in *' ${USER_HOOK}') scope=${USER_HOOK}; set -- "$1" \${3:+"$2"} ;; esac`;
