import type { PropsWithChildren } from 'hono/jsx';
import type { Json } from '../../contract/json.ts';
import { toLabel } from '../../values/label.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import type { ShownValue } from '../../judge/display/shown-values.ts';
import { Values, type Pair } from './values.tsx';

/** Shows labels and values, aligned with the other such lists of the page. */
export function ValueRows({ pairs }: { pairs: readonly Pair[] }): Html {
  if (pairs.length === 0) return <></>;
  return (
    <dl class="value-rows">
      {pairs.map(([label, value]) => (
        <div>
          <dt>{escapeMisleadingCharacters(label)}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Shows a value as money, as a date or as a link, or else as it is. */
export function FormattedValue({ shown: { path, value, text, link, field } }: { shown: ShownValue }): Html {
  if (path === undefined && link !== undefined) return <Link to={link}>{link.host + link.pathname}</Link>;
  if (value === undefined) return <b class="danger">missing</b>;
  if (link !== undefined && typeof value !== 'object') {
    const isAddress = path === field?.link;
    const show = isAddress ? escapeNonAscii : escapeMisleadingCharacters;
    return (
      <>
        <Link to={link}>{text ?? show(String(value))}</Link>{' '}
        {isAddress && String(value).startsWith(`${link.origin}/`) ? '' : <small>{link.host}</small>}
      </>
    );
  }
  if (isShortList(value))
    return (
      <ul class="short-list">
        {value.map((each) => (
          <li>{escapeMisleadingCharacters(each)}</li>
        ))}
      </ul>
    );
  if (text === undefined) return <Values value={value} depth={1} label={toLabel} />;
  return <span class={field?.format === 'money' ? 'money' : undefined}>{text}</span>;
}

const MAX_ITEMS = 20;

/** Returns whether a value reads best with one item in each line, as recipients do. */
function isShortList(value: Json): value is string[] {
  const isShort = (each: Json): boolean => typeof each === 'string' && /^\S.{0,99}$/.test(each);
  return Array.isArray(value) && value.length > 0 && value.length <= MAX_ITEMS && value.every(isShort);
}

function Link({ to, children }: PropsWithChildren<{ to: URL }>): Html {
  return (
    <a href={to.href} target="_blank" rel="noreferrer">
      {children}
    </a>
  );
}
