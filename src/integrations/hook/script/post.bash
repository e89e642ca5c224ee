# Posts a hook's message from standard input to the running Mandate. Prints the body of the answer, or fails if no
# complete answer comes within a second. bash starts five times as fast as curl, and this works in macOS's version 3.2.
# Arguments: the file that announces the server, the client, the session's folder, 1 if a person attends, and the names
# of the variables that move the folders of clients.
LC_ALL=C
variables=
for name in "${@:5}"; do
  value=${!name}
  [ -z "$value" ] || variables+=$name=${value//[[:cntrl:]]/?}$'\t'
done
{ read -r _; IFS=\" read -r _ url _; IFS=\" read -r _ secret _; } <"$1"
url=${url#http://}
address=${url%%/*}
host=${address%:*}
message=$(</dev/stdin)
printf -v head '%s\r\n' "POST /${url#*/} HTTP/1.0" "Host: $address" "$secret" 'Content-Type: text/plain' \
  "Content-Length: ${#message}" 'X-Agent-Wait: no' "X-Agent-Client: $2" \
  "X-Agent-Folder: ${3//[[:cntrl:]]/?}" "X-Agent-Attended: ${4:0:1}" "X-Agent-Variables: $variables" ''

# In a process of its own, because connecting and sending have no time limit.
exchange() {
  exec 3<>"/dev/tcp/${host//[][]/}/${address##*:}" || exit
  printf %s "$head$message" >&3
  IFS= read -r -d '' reply <&3
  printf '%s\0' "$reply"
}

IFS= read -r -d '' -t 1 reply < <(exchange) || { kill $!; exit 1; }
body=${reply#*$'\r\n\r\n'}
[[ $reply == *[Ll]ength:\ ${#body}$'\r'* ]] && printf %s "$body"
