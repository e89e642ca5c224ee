import type { Context } from 'hono';
import { toLabel } from '../../values/label.ts';
import { ownValue } from '../../values/own-value.ts';
import { EDITS_REVIEWED } from '../approval/plan-decision.tsx';
import { HAS_TICKS } from '../approval/plan-ticks.ts';
import { Document } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';

// The fields in which people type, apart from edited arguments and a run's inputs.
const LABELS: Readonly<Record<string, string>> = {
  reason: 'Your reason',
  rejection: 'Your reason',
  quick: 'Your reason',
  changes: 'The changes you asked for',
  comments: 'Your line comments',
  plan: 'Your plan',
  url: 'Your link',
};

const MARKERS = [HAS_TICKS, EDITS_REVIEWED];

interface Props {
  /** By default, the title says that the form had no effect. */
  readonly title?: string;
  /** Why the form had no effect, and what to do. */
  readonly why: string;
  readonly link: { readonly href: string; readonly label: string };
}

/** Tells a person that their form had no effect, and shows what they typed, so that they can send it again. */
export async function createUnsentFormPage({ req }: Context, props: Props): Promise<Html> {
  const form = await req.parseBody().catch(() => ({}));
  const defaultTitle = 'verdict' in form ? 'Your decision was not recorded' : 'Your form was not sent';
  const { title = defaultTitle, why, link } = props;
  const typed = Object.entries(form).flatMap(([name, text]) => {
    const label = labelField(name);
    const isMarker = MARKERS.some((marker) => marker.name === name && marker.value === text);
    return label === undefined || isMarker || typeof text !== 'string' || !text.trim() ? [] : [{ name, label, text }];
  });
  return (
    <Document title={title}>
      <main id="main" class="sign-in">
        <h1>{title}</h1>
        <p class="notice danger" role="alert">
          {why}
        </p>
        {typed.map(({ name, label, text }) => (
          <label class="field" data-sent={name}>
            {label}
            <textarea readonly rows={4}>
              {text}
            </textarea>
          </label>
        ))}
        {/* Only a tab with an opener gets a copy of this one's drafts. */}
        <a
          class="button button-primary"
          href={link.href}
          {...(typed.length > 0 && { target: '_blank', rel: 'opener' })}
        >
          {link.label}
        </a>
        {typed.length > 0 && <p class="small">This opens a new tab, so that you can copy your text from here.</p>}
      </main>
    </Document>
  );
}

function labelField(name: string): string | undefined {
  const [, typedValue] = /^(?:edit|inputs)\.(.*)/s.exec(name) ?? [];
  return typedValue === undefined ? ownValue(LABELS, name) : toLabel(typedValue);
}
