import type { HtmlEscapedString } from 'hono/utils/html';

export type IconName =
  | 'agent'
  | 'alert'
  | 'ban'
  | 'bell'
  | 'branch'
  | 'changed'
  | 'chart'
  | 'clock'
  | 'close'
  | 'command'
  | 'comment'
  | 'deleted'
  | 'dot'
  | 'down'
  | 'file'
  | 'filter'
  | 'globe'
  | 'flag'
  | 'gauge'
  | 'hourglass'
  | 'inbox'
  | 'item'
  | 'keys'
  | 'later'
  | 'ledger'
  | 'left'
  | 'menu'
  | 'new'
  | 'no'
  | 'now'
  | 'open'
  | 'package'
  | 'person'
  | 'plan'
  | 'play'
  | 'plug'
  | 'post'
  | 'pulse'
  | 'question'
  | 'renamed'
  | 'right'
  | 'rules'
  | 'shield'
  | 'stop'
  | 'tier'
  | 'tool'
  | 'up'
  | 'yes';

/** Shows an icon. `says` is its text for screen readers, needed if no text is beside it. */
export function Icon({ name, says, tone = '' }: { name: IconName; says?: string; tone?: string }): Html {
  const shape = <use href={`#i-${name}`} />;
  const look = `icon ${tone}`.trim();
  if (says === undefined) return <svg class={look}>{shape}</svg>;
  return (
    <svg class={look} role="img" aria-label={says}>
      {shape}
    </svg>
  );
}

export type Html = HtmlEscapedString | Promise<HtmlEscapedString>;
