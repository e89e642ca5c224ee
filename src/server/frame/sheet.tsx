import type { PropsWithChildren } from 'hono/jsx';
import type { Html } from './icon.tsx';

/** A form that opens above the page. Its heading must have the id `{id}-title`. */
export function SheetForm({ id, action, children }: PropsWithChildren<{ id: string; action: string }>): Html {
  return (
    <form
      class="sheet"
      id={id}
      popover="auto"
      tabindex={-1}
      method="post"
      action={action}
      aria-labelledby={`${id}-title`}
    >
      {children}
    </form>
  );
}

/** Opens the sheet with this id, or closes it. */
export function SheetButton({ sheet, children }: PropsWithChildren<{ sheet: string }>): Html {
  return (
    <button class="button" type="button" popovertarget={sheet}>
      {children}
    </button>
  );
}
