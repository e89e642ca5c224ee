import { quoteForShell } from '../../values/plain-text.ts';
import type { Offer } from './offers.ts';

/** Returns a script that works with `eval`, and as the file `_mandate` in a folder of `fpath`. */
export function createZshScript(offers: readonly Offer[]): string {
  return `#compdef mandate
# Completion of mandate for zsh. In ~/.zshrc: eval "$(mandate completion zsh)"
_mandate_offer() {
  offered=() files=
  case $1 in
${offers.map(formatCase).join('\n')}
    *) return 1 ;;
  esac
}

_mandate() {
  local typed=mandate position=0 option= word files result=1
  local -a offered
  for word in "\${(@)words[2,CURRENT-1]}"; do
    if [[ $word == -?* ]]; then
      option=
      _mandate_offer "$typed $word" && option=$word
    elif [[ -n $option ]]; then
      option=
    elif ((position == 0)) && _mandate_offer "$typed $word -"; then
      typed="$typed $word"
    else
      position=$((position + 1))
    fi
  done
  if [[ $PREFIX == --*=* ]]; then
    option=\${PREFIX%%=*}
    compset -P 1 '*='
  elif [[ $PREFIX == -* ]]; then
    option=-
  fi
  _mandate_offer "$typed \${option:-$position}"
  _describe mandate offered && result=0
  [[ -n $files ]] && _files && result=0
  return result
}

if [[ $funcstack[1] == _mandate ]]; then
  _mandate "$@"
else
  (($+functions[compdef])) || { autoload -Uz compinit && compinit -i; }
  compdef _mandate mandate
fi
`;
}

function formatCase({ key, words, hasFiles }: Offer): string {
  const entries = words.map(({ text, description }) =>
    quoteForShell(description === '' ? text : `${text}:${description}`),
  );
  const offered = words.length === 0 ? '' : ` offered=(${entries.join(' ')})`;
  return `    ${quoteForShell(key)})${offered}${hasFiles ? ' files=yes' : ''} ;;`;
}
