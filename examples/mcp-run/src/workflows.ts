// Mandate starts the agent to get a plan, and again after each plan has run, until it plans nothing more.
export { runToolLoop as agent } from './tool-loop.ts';
