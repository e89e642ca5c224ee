// People who know JavaScript, Python or SQL type what they know, and CEL's parser only names a character that it rejects.

/** Matches a word between two values, so that a field or a loop variable can have the same name. */
function infix(words: string): RegExp {
  return new RegExp(String.raw`(?<=[\w)\]'] |[)\]'])(?<!\bin )(?:${words})\b`, 'i');
}

function call(names: string): RegExp {
  return new RegExp(String.raw`\b(?:${names})(?= ?\()`);
}

function word(names: string): RegExp {
  return new RegExp(String.raw`(?<![\w.])(?:${names})\b`);
}

const SEARCH = "text.startsWith('a'), text.endsWith('a') or text.contains('a')";
const LOOPS = 'items.all(x, x > 0), items.exists(x, x > 0) or items.filter(x, x > 0)';

/** The patterns see single spaces and empty strings (`''`). Without a `name`, the message quotes the match. */
const SPELLINGS: readonly (readonly [pattern: RegExp, cel: string, name?: string])[] = [
  [infix('and'), 'a && b'],
  [/(?<!&)&(?!&)/, 'a && b'],
  [infix('or'), 'a || b'],
  [/(?<!\|)\|(?!\|)/, 'a || b'],
  [infix('not in'), '!(x in items)'],
  [/(?<![\w.])not(?= ?\(| [\w'])/i, '!(x > 0)'],
  [infix('is not (?:null|none)'), 'x != null, or has(object.field) if the field is optional'],
  [infix('is (?:null|none)'), 'x == null, or !has(object.field) if the field is optional'],
  [infix('is not'), 'x != y'],
  [/!==|<>/, 'x != y'],
  [infix('is'), 'x == y'],
  [/===/, 'x == y'],
  [/[=-]>(?<=\w\( ?(?:\w+|\([\w, ]*\)) ?..)/, LOOPS],
  [/=>/, 'x >= y'],
  [/=</, 'x <= y'],
  [/[=!]~|(?<=^|[(!&|,] ?)\//, SEARCH, 'a regular expression'],
  [/(?<![=!<>])=(?!=)/, 'x == y'],
  [infix('between'), 'x >= 1 && x <= 9'],
  [/[<>]=? ?[\w.]+ ?[<>]/, '1 < x && x < 9', 'a chained comparison'],
  [infix('i?like'), SEARCH],
  [/\bin ?[({] ?(?:''|-?[\d.]+) ?[,)}]/i, 'x in [1, 2]', 'a list without square brackets'],
  [word('IN'), 'x in [1, 2]'],
  [infix('if'), 'a ? x : y'],
  [word('CASE WHEN|case when'), 'a ? x : y'],
  [infix('for'), LOOPS],
  [/\?\.(?!\d)/, 'has(object.field) && object.field > 0'],
  [/\?\?/, '(has(object.field) ? object.field : 0.0)'],
  [/[`“”„‘’]/, `'text' or "text"`, 'this kind of quote'],
  [/\[-?\d* ?: ?-?\d*\]/, SEARCH, 'a slice'],
  [word('None|NULL|Null|nil'), 'null'],
  [word('True|TRUE'), 'true'],
  [word('False|FALSE'), 'false'],
  [word('undefined'), 'has(object.field) to check that a field exists'],
  [call('len|length|LEN|LENGTH|COUNT'), 'size(items) or size(text)'],
  [call('isEmpty'), 'size(items) == 0'],
  [call('every'), 'items.all(x, x > 0)'],
  [call('some|any|find'), 'items.exists(x, x > 0)'],
  [/(?<!\w|\. ?)(?:all|exists|filter)(?= ?\()/, LOOPS, 'a loop without a list before it'],
  [call('includes|indexOf'), "x in items or text.contains('a')"],
  [call('toLowerCase|toUpperCase|lower|upper|casefold|LOWER|UPPER'), "text.lowerAscii() == 'abc'"],
  [call('strip|TRIM'), 'text.trim()'],
  [call('match|matches|fullmatch|search|test|RegExp'), SEARCH, 'a regular expression'],
  [call('Number|parseFloat|float'), 'double(x)'],
  [call('parseInt'), 'int(x)'],
  [call('String|toString|str'), 'string(x)'],
  [call('abs|ABS'), '(x < 0 ? -x : x)'],
  [call('hasOwnProperty|hasOwn|hasattr'), 'has(object.field)'],
  [/\. ?has(?= ?\()/, 'has(object.field) or x in items'],
  [/\b\d+(?:_\d+)+/, '1000', 'a separator in a number'],
  [call('get|coalesce|COALESCE|IFNULL'), '(has(object.field) ? object.field : 0.0)'],
];

/** Only expressions that can read the time get these suggestions. */
const TIME_SPELLINGS: typeof SPELLINGS = [
  [/\b(?:\w+\.)?(?:now|NOW|today)\(\)/, 'now'],
  [word('new Date|CURRENT_DATE|CURRENT_TIMESTAMP'), "now or timestamp('2030-12-24')"],
  [call('getDay|weekday'), "now.getDayOfWeek('UTC'), where Sunday is 0"],
];

// The last group is a quote that is never closed.
const STRING_OR_COMMENT = /\/\/.*|('''|"""|'|")(?:\\[^]|[^\\])*?\1|(['"])[^]*/g;

/** Returns the CEL spelling of the first thing in an invalid expression that belongs to another language. */
export function explainForeignSyntax(text: string, hasTime: boolean): string | undefined {
  // With an unclosed quote, as in 'Ben's cats and dogs', there is no telling which words are code.
  const hasOpenQuote = [...text.matchAll(STRING_OR_COMMENT)].some((match) => match[2] !== undefined);
  if (hasOpenQuote) return undefined;
  const code = text
    .replaceAll(STRING_OR_COMMENT, (part) => (part.startsWith('//') ? '' : "''"))
    .replaceAll(/\s+/g, ' ');
  const spellings = hasTime ? [...SPELLINGS, ...TIME_SPELLINGS] : SPELLINGS;
  const found = spellings.flatMap(([pattern, cel, name]) => {
    const match = pattern.exec(code);
    if (match === null) return [];
    const subject = name ?? `"${match[0]}"`;
    return [{ index: match.index, message: `${subject} isn't supported; write ${cel}` }];
  });
  return found.toSorted((a, b) => a.index - b.index)[0]?.message;
}
