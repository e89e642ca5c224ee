/** `mandate-tools/temporal`: puts the activities of a Temporal worker under Mandate. */
export type { PluginOptions } from './options.ts';
export { MandatePlugin } from './plugin.ts';
export { getActivityActionId } from './action-id.ts';
