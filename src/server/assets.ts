import { readFileSync } from 'node:fs';
import { CODE_FOLDER } from '../code-folder.ts';

const FOLDER = new URL('server/assets/', CODE_FOLDER);

// Later files override earlier ones.
const STYLES = ['base', 'controls', 'frame', 'sign-in', 'inbox', 'request', 'review', 'run', 'records', 'stop'];
const SCRIPTS = ['page', 'decide', 'live'];

/** Files that browsers load, by name. Style sheets and scripts are joined from several source files. */
export const ASSETS: Readonly<Record<string, { readonly type: string; readonly content: string }>> = {
  'style.css': { type: 'text/css; charset=utf-8', content: STYLES.map((name) => readAsset(`${name}.css`)).join('\n') },
  'page.js': {
    type: 'text/javascript; charset=utf-8',
    content: SCRIPTS.map((name) => readAsset(`${name}.js`)).join('\n'),
  },
  'notifications.js': { type: 'text/javascript; charset=utf-8', content: readAsset('notifications.js') },
};

/** The SVG symbols that icons refer to. They are part of every page. */
export const ICONS = readAsset('icons.svg');

function readAsset(name: string): string {
  return readFileSync(new URL(name, FOLDER), 'utf8');
}
