import type { PropsWithChildren } from 'hono/jsx';
import { JOINER } from '../../values/joiner.ts';
import type { Html } from './icon.tsx';
import { splitAtTypography } from './typography.ts';

// Control characters except line breaks and tabs, characters that reorder or hide text, unusual white space, and
// invisible letters. The variation selector in an emoji is allowed.
const HIDDEN =
  /(?!(?<=\p{Extended_Pictographic})\uFE0F|(?<=[\d#*])\uFE0F\u20E3|\r\n)(?:[^\P{C}\n\t]|[\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\u2800]|[^\P{Zs} ])/u;

const RIGHT_TO_LEFT = /[\p{Script=Arabic}\p{Script=Hebrew}]/u;

const LATIN = /\p{Script=Latin}/u;
const FOREIGN = /[\p{Script=Cyrillic}\p{Script=Greek}\p{Script=Armenian}\p{Script=Cherokee}]/u;
// Letters that look like Latin ones.
const ALIKE = /[ɑɡаеорсухіјѕһԁԛԝӏАВЕКМНОРСТХІЈЅΑΒΕΖΗΙΚΜΝΟΡΤΥΧοϳ]/u;
const ALIKE_ALONE = new RegExp(`^${ALIKE.source}{2,}$`, 'u');
const PLAINLY_FOREIGN = new RegExp(`(?!${ALIKE.source})${FOREIGN.source}`, 'u');
const HIDDEN_OR_ALIKE = combineRegExps(HIDDEN, ALIKE);
const HIDDEN_OR_FOREIGN = combineRegExps(HIDDEN_OR_ALIKE, FOREIGN);
const WORD = new RegExp(String.raw`(:\/\/\S*|[\p{L}\p{N}][\p{L}\p{M}\p{N}]*|${JOINER.source})`, 'u');
const NOT_ASCII = /[^\n\t\x20-\x7E]/u;

/** Shows untrusted text. Replaces hidden characters, and letters that imitate Latin ones, by their code. */
export function escapeMisleadingCharacters(text: string): Html {
  const isLatin = LATIN.test(text);
  // A name uses one script, because acme/site with a Cyrillic letter is another site. Sentences may mix scripts.
  const isName = isLatin && !/\s/.test(text);
  const isForeign = !isLatin || PLAINLY_FOREIGN.test(text);
  const escapeWord = (word: string, index: number): string | (string | Html)[] => {
    // Every second part is a match.
    if (index % 2 === 1 && /^[\u200B-\u200D\u{E0067}]/u.test(word)) return word;
    if (word.startsWith('://')) return replaceWithCodePoints(word, NOT_ASCII);
    if (isName) return replaceWithCodePoints(word, HIDDEN_OR_FOREIGN);
    const isPosing = LATIN.test(word) || (ALIKE_ALONE.test(word) && !isForeign);
    return replaceWithCodePoints(word, isPosing ? HIDDEN_OR_ALIKE : HIDDEN);
  };
  const parts = splitAtTypography(text).flatMap((part, index) =>
    index % 2 === 1 ? part : part.split(WORD).flatMap(escapeWord),
  );
  return RIGHT_TO_LEFT.test(text) ? <bdi>{parts}</bdi> : <>{parts}</>;
}

/** Shows an address, a command or an id. Replaces all characters except ASCII by their code. */
export function escapeNonAscii(text: string): Html {
  return <>{replaceWithCodePoints(text, NOT_ASCII)}</>;
}

/** Does the same for a title that Mandate has made of a command, in which `↵` marks a line break and `…` a cut. */
export function escapeCommandTitle(title: string): Html {
  return (
    <>{title.split(/(…$|(?<= )↵(?= |…$))/).map((part, index) => (index % 2 === 1 ? part : escapeNonAscii(part)))}</>
  );
}

function combineRegExps(one: RegExp, other: RegExp): RegExp {
  return new RegExp(`${one.source}|${other.source}`, 'u');
}

function replaceWithCodePoints(text: string, what: RegExp): (string | Html)[] {
  const parts: (string | Html)[] = [];
  let from = 0;
  for (const found of text.matchAll(new RegExp(what, 'gu'))) {
    const code = (found[0].codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
    parts.push(text.slice(from, found.index), <span class="hidden-character">U+{code}</span>);
    from = found.index + found[0].length;
  }
  return [...parts, text.slice(from)];
}

/** Marks text of an agent or a requester, with the name of its author. */
export function Quote({ who, look = '', children }: PropsWithChildren<{ who: string; look?: string }>): Html {
  return (
    <figure class={`quote ${look}`.trim()}>
      <figcaption>{escapeMisleadingCharacters(who)}</figcaption>
      {children}
    </figure>
  );
}

/** Shows text with its paragraphs and line breaks. */
export function Paragraphs({ text }: { text: string }): Html {
  return (
    <blockquote>
      {text
        .replaceAll('\r\n', '\n')
        .split(/\n{2,}/)
        .filter((part) => part.trim() !== '')
        .map((part) => (
          <p>
            {part.split('\n').map((line, index) => (
              <>
                {index > 0 && <br />}
                {escapeMisleadingCharacters(line)}
              </>
            ))}
          </p>
        ))}
    </blockquote>
  );
}
