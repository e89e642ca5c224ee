import type { MarkdownIt, Token } from 'markdown-it';
import { escapeMisleadingCharacters, Paragraphs } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

let parser: Promise<MarkdownIt> | undefined;

async function loadParser(): Promise<MarkdownIt> {
  const { default: createParser } = await import('markdown-it');
  // Without these rules, their source stays visible as text.
  return createParser({ html: false, breaks: true }).disable(['link', 'image', 'autolink', 'reference', 'entity']);
}

/** Shows the Markdown of an agent, without links, images or HTML. Shows its source if that would hide a letter. */
export async function Markdown({ text }: { text: string }): Promise<Awaited<Html>> {
  const tokens = (await (parser ??= loadParser())).parse(text, {}).flatMap((token) => token.children ?? [token]);
  const shown = tokens.map(({ info, content }) => info + content).join('');
  // Tables drop their surplus cells, and deep nesting is cut off.
  if (countLetters(shown) !== countLetters(text)) return <Paragraphs text={text} />;
  return <blockquote class="markdown">{renderUntilClose(tokens.values())}</blockquote>;
}

function countLetters(text: string): number {
  return text.match(/[\p{L}\p{N}]/gu)?.length ?? 0;
}

function renderUntilClose(tokens: Iterator<Token, undefined>): Html[] {
  const parts: Html[] = [];
  for (let token = tokens.next().value; token !== undefined && token.nesting !== -1; token = tokens.next().value)
    parts.push(token.nesting === 1 ? renderElement(token, renderUntilClose(tokens)) : renderText(token));
  return parts;
}

function renderElement({ type, tag, hidden, info }: Token, children: readonly Html[]): Html {
  if (hidden) return <>{children}</>;
  // The headings of an agent must not look like sections of the page.
  if (type === 'heading_open') return <p class="markdown-heading">{children}</p>;
  if (type === 'list_item_open') return <li value={info === '' ? undefined : info}>{children}</li>;
  // The parser takes the names of elements from its rules, never from the text.
  const Tag = tag as 'p';
  return <Tag>{children}</Tag>;
}

function renderText({ type, info, content }: Token): Html {
  if (type === 'softbreak' || type === 'hardbreak') return <br />;
  if (type === 'hr') return <hr />;
  if (type === 'code_inline') return <code>{escapeMisleadingCharacters(content)}</code>;
  if (type !== 'fence' && type !== 'code_block') return escapeMisleadingCharacters(content);
  return (
    <pre>
      {info.trim() !== '' && <small>{escapeMisleadingCharacters(info)}</small>}
      <code>{escapeMisleadingCharacters(content.replace(/\n$/, ''))}</code>
    </pre>
  );
}
