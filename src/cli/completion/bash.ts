import { quoteForShell } from '../../values/plain-text.ts';
import type { Offer } from './offers.ts';

/** Returns a script that also works in bash 3.2, which macOS has. */
export function createBashScript(offers: readonly Offer[]): string {
  return `# Completion of mandate for bash. In ~/.bashrc: eval "$(mandate completion bash)"
_mandate_offer() {
  offered= files=
  case $1 in
${offers.map(formatCase).join('\n')}
    *) return 1 ;;
  esac
}

_mandate() {
  local typed=mandate position=0 option= word offered files
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ $word == [=:] ]]; then
      # Bash splits words at these characters, so the next word is the rest of a value.
      option=\${option:-rest}
    elif [[ $word == -?* ]]; then
      option=
      _mandate_offer "$typed $word" && option=$word
    elif [[ $option ]]; then
      option=
    elif ((position == 0)) && _mandate_offer "$typed $word -"; then
      typed="$typed $word"
    else
      position=$((position + 1))
    fi
  done
  [[ $2 == -* ]] && option=-
  _mandate_offer "$typed \${option:-$position}"
  COMPREPLY=()
  for word in $offered; do
    [[ $word == "$2"* ]] && COMPREPLY+=("$word")
  done
  [[ $files ]] || compopt +o default 2>/dev/null
  return 0
}

complete -o default -F _mandate mandate
`;
}

function formatCase({ key, words, hasFiles }: Offer): string {
  const offered = words.length === 0 ? '' : ` offered=${quoteForShell(words.map(({ text }) => text).join(' '))}`;
  return `    ${quoteForShell(key)})${offered}${hasFiles ? ' files=yes' : ''} ;;`;
}
