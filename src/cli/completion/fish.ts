import type { Offer } from './offers.ts';

export function createFishScript(offers: readonly Offer[]): string {
  return String.raw`# Completion of mandate for fish. In ~/.config/fish/config.fish: mandate completion fish | source
function __mandate_offer --argument-names key token
    switch $key
${offers.map(formatCase).join('\n')}
        case '*'
            return 1
    end
    return 0
end

function __mandate_complete
    set -l typed mandate
    set -l position 0
    set -l option
    set -l words (commandline -opc)
    set -e words[1]
    for word in $words
        if string match -qr -- '^-.' $word
            set option
            __mandate_offer "$typed $word" >/dev/null; and set option $word
        else if test -n "$option"
            set option
        else if test $position = 0; and __mandate_offer "$typed $word -" >/dev/null
            set typed "$typed $word"
        else
            set position (math $position + 1)
        end
    end
    set -l token (commandline -ct)
    if set -l parts (string match -r -- '^(--[^=]+)=(.*)' "$token")
        string join \n -- $parts[2]=(__mandate_offer "$typed $parts[2]" "$parts[3]")
    else if string match -q -- '-*' "$token"
        __mandate_offer "$typed -"
    else if test -n "$option"
        __mandate_offer "$typed $option" "$token"
    else
        __mandate_offer "$typed $position" "$token"
    end
end

complete --command mandate --erase
complete --command mandate --no-files --arguments '(__mandate_complete)'
`;
}

function formatCase({ key, words, hasFiles }: Offer): string {
  const pairs = words.map(({ text, description }) => `${quote(text)} ${quote(description)}`);
  return [
    `        case ${quote(key)}`,
    ...(words.length === 0 ? [] : [String.raw`            printf '%s\t%s\n' ${pairs.join(' ')}`]),
    ...(hasFiles ? ['            __fish_complete_path "$token"'] : []),
  ].join('\n');
}

/** Unlike a POSIX shell, fish reads backslashes within single quotes. */
function quote(text: string): string {
  return `'${text.replaceAll(/['\\]/g, String.raw`\$&`)}'`;
}
