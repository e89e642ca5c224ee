export { check } from './check.ts';
export { hook } from './hook.ts';
export { mcp } from './mcp.ts';
export { sessions } from './sessions.ts';
export { task } from './task.ts';
