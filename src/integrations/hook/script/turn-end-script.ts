import { SESSION_FIELDS, TURN_FIELDS } from '../../coding-judge/hook/message.ts';
import { END_SUFFIX, LOG_SUFFIX, TURNS_FOLDER } from '../../coding-judge/session/turn-log.ts';

/** The part of the hook's script that does what `markTurnEnd` does, without starting a process. */
export const MARK_TURN_END = `# Sets "value" to the text of the first of these fields that the message has.
read_field() {
  value=
  for field; do
    case $message in *\\""$field"\\"*) value=\${message#*\\""$field"\\"}; value=\${value#*\\"}; value=\${value%%\\"*}; return ;; esac
  done
}
# What changes after the end of a turn is a person's work.
case $2$message in
  *'"tool_name"'*) ;;
  event*)
    read_field ${SESSION_FIELDS.join(' ')}
    log=$folder/${TURNS_FOLDER}/\${value##*/}
    if [ -f "$log${LOG_SUFFIX}" ] && [ ! -e "$log${END_SUFFIX}" ]; then
      read_field hook_event_name
      ended=$value
      read_field ${TURN_FIELDS.join(' ')}
      printf '%s %s\\n' "$ended" "$value" >"$log${END_SUFFIX}"
    fi 2>/dev/null ;;
esac`;
