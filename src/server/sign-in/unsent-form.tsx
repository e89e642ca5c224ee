import type { Context } from 'hono';
import { Document } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';

// The fields in which people type.
const TYPED = /^(?:reason|rejection|quick|changes|plan|url|edit\.(.*))$/s;

interface Props {
  /** Why the form had no effect, and what to do. */
  readonly why: string;
  readonly link: { readonly href: string; readonly label: string };
}

/** Tells a person that their form had no effect, and shows what they typed, so that they can send it again. */
export async function createUnsentFormPage({ req }: Context, { why, link }: Props): Promise<Html> {
  const form = await req.parseBody().catch(() => ({}));
  const title = 'verdict' in form ? 'Your decision was not recorded' : 'Your form was not sent';
  const typed = Object.entries(form).flatMap(([name, text]) => {
    const [field, edited] = TYPED.exec(name) ?? [];
    return field === undefined || typeof text !== 'string' || text.trim() === ''
      ? []
      : [{ name: edited ?? field, text }];
  });
  return (
    <Document title={title}>
      <main id="main" class="sign-in">
        <h1>{title}</h1>
        <p class="notice danger" role="alert">
          {why}
        </p>
        {typed.map(({ name, text }) => (
          <label class="field">
            Your text ({name})
            <textarea readonly rows={4}>
              {text}
            </textarea>
          </label>
        ))}
        <a class="button button-primary" href={link.href} target={typed.length === 0 ? undefined : '_blank'}>
          {link.label}
        </a>
        {typed.length > 0 && <p class="small">This opens a new tab, so that you can copy your text from here.</p>}
      </main>
    </Document>
  );
}
