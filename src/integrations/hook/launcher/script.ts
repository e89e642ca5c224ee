import { LAUNCHER } from './record.ts';

/** Where version managers and installers put Node, for a client whose PATH has none of them. */
const NODE_PLACES = [
  '"${NVM_DIR:-$HOME/.nvm}"/versions/node/*/bin',
  '"${FNM_DIR:-$HOME/.local/share/fnm}"/node-versions/*/installation/bin',
  '"$HOME/Library/Application Support/fnm"/node-versions/*/installation/bin',
  '"${VOLTA_HOME:-$HOME/.volta}"/tools/image/node/*/bin',
  '"${ASDF_DATA_DIR:-$HOME/.asdf}"/installs/nodejs/*/bin',
  '"${MISE_DATA_DIR:-$HOME/.local/share/mise}"/installs/node/*/bin',
  '"$HOME"/.nodenv/versions/*/bin',
  '/opt/homebrew/bin',
  '/usr/local/bin',
  '/usr/bin',
];

/** The first half of the launcher, which finds a Node. It needs no other program, because the PATH may be empty. */
export const LAUNCHER_SCRIPT = `#!/bin/sh
# Written by Mandate. Starts the installed Mandate with a Node that can run it. With "hook", it starts the judge.
folder=\${0%/*}
known=
{ IFS= read -r known <"$folder/${LAUNCHER.node}"; } 2>/dev/null
node=$known
is_usable() {
  [ -x "$1" ] || return 1
  case $("$1" --version 2>/dev/null </dev/null) in
    v22.[0-2].*) return 1 ;;
    v20.19.* | v20.[2-9][0-9].* | v2[2-9].* | v[3-9][0-9].*) return 0 ;;
  esac
  return 1
}
find_node() {
  is_usable "$known" && return
  set -f
  IFS=:
  set -- $PATH
  unset IFS
  set +f
  for place in "$@" ${NODE_PLACES.join(' \\\n    ')}; do
    # Agents can write the folders of a project.
    case $place in *node_modules* | [!/]* | '') continue ;; esac
    is_usable "$place/node" || continue
    # The shim of a version manager may choose another Node in the next folder.
    node=$("$place/node" -p process.execPath 2>/dev/null </dev/null) || continue
    { printf '%s\\n' "$node" >"$folder/${LAUNCHER.node}"; } 2>/dev/null
    return 0
  done
  echo "mandate: Node 20.19 or newer was not found. Install it, and run: mandate doctor" >&2
  exit 127
}
case $1 in
  # A hook saves the time for the test, and comes back with "hook-again" if it has failed.
  hook) [ -x "$node" ] || find_node ;;
  hook-again) find_node; [ "$node" != "$known" ] || exit 1 ;;
  *) find_node; exec "$node" "$folder/${LAUNCHER.program}" "$@" ;;
esac
shift
exec "$node" "$folder/hook.cjs" "$@"
`;
