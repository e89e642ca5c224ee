export { check } from './check.ts';
export { hook } from './hook.ts';
