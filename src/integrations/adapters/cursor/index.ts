export { hook } from './hook.ts';
