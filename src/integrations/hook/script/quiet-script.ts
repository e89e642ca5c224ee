import { HOOKED_PROJECTS_FILE, PROJECTS_FILE } from '../../coding-judge/hook/initialized.ts';
import { QUIET_RULES_FOLDER, READ_MARKS_FOLDER } from '../../coding-judge/hook/quiet-tools.ts';
import { RULES_FILES } from '../../../judge/project.ts';

/** The functions with which the hook's script finds the files that a tool names. */
export const TARGET_FUNCTIONS = `# Runs the function $1 with each path in the arguments of a tool, or else with its folder. Fails if one of these runs does.
for_each_target() {
  arguments=\${message#*'"tool_input":'}
  named=
  for field in file_path notebook_path absolute_path dir_path path; do
    case $arguments in *"\\"$field\\":\\""*) ;; *) continue ;; esac
    named=\${arguments#*"\\"$field\\":\\""}
    find_target "\${named%%'"'*}" && "$1" || return 1
  done
  [ -n "$named" ] || { find_target "$cwd" && "$1"; }
}
# Sets "target" to a path, and "real" to its nearest folder without links. Fails for what only the judge can read.
find_target() {
  case /$1/ in *\\\\* | */../* | '/~'*) return 1 ;; //*) target=\${1:-$cwd} ;; *) target=$cwd/$1 ;; esac
  real=$target
  while [ -n "$real" ] && [ ! -d "$real" ]; do
    [ ! -L "$real" ] || return 1
    real=\${real%/*}
  done
  cd -P "\${real:-/}" 2>/dev/null || return 1
  real=\${PWD%/}
  cd "$OLDPWD" 2>/dev/null || :
}`;

/** The functions with which the hook's script lets a reading tool pass, because no rules file can restrict it. */
export const QUIET_FUNCTIONS = `# Succeeds if a folder has no rules file, or one that is known to restrict no reading tool.
is_quiet() {
  case $1 in *\\\\* | [!/]*) return 1 ;; esac
  at=$1
  while :; do
    # Most tools read in the project of their session, whose file needs only one comparison.
    [ ! "$at" -ef "$quiet" ] || return 0
    for own in ${RULES_FILES.join(' ')}; do
      [ -e "$at/$own" ] || [ -L "$at/$own" ] || continue
      [ -f "$at/$own" ] && cmp -s "$at/$own" "$folder/${QUIET_RULES_FOLDER}$at.yaml" && quiet=$at
      return
    done
    # The restrictions of a file that has vanished stay.
    [ ! -e "$folder/${READ_MARKS_FOLDER}$at.mark" ] || return 1
    # A worktree has the rules of its main checkout.
    [ ! -f "$at/.git" ] || return 1
    [ -n "$at" ] || return 0
    at=\${at%/*}
  done
}
quiet= listed=
# Succeeds if the project of the target is quiet too, and for a search each project below it.
is_target_quiet() {
  is_quiet "$target" && is_quiet "$real" || return 1
  case $message in
    *'"tool_name":"read_many_files"'*) return 1 ;;
    *'"tool_name":"Grep"'* | *'"tool_name":"grep_search"'*) [ -d "$target" ] || return 0 ;;
    *) return 0 ;;
  esac
  [ -e "$real/.git" ] || for file in ${RULES_FILES.map((name) => `"$real"/*/${name} "$real"/.[!.]*/${name}`).join(' ')}; do
    [ ! -e "$file" ] || is_quiet "\${file%/*}" || return 1
  done
  { read -r listed <"$folder/${PROJECTS_FILE}"; } 2>/dev/null
  while [ "\${listed#*"\\"$real/"}" != "$listed" ]; do
    listed=\${listed#*"\\"$real/"}
    is_quiet "$real/\${listed%%'"'*}" || return 1
  done
  [ ! -f "$folder/${HOOKED_PROJECTS_FILE}" ] || while IFS= read -r top; do
    case $top in "$real"/*) is_quiet "$top" || return 1 ;; esac
  done <"$folder/${HOOKED_PROJECTS_FILE}"
}`;
