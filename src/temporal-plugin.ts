/** `mandate-tools/temporal`: puts the activities of a Temporal worker under Mandate. */
export type { PluginOptions } from './temporal-plugin/options.ts';
export { MandatePlugin } from './temporal-plugin/plugin.ts';
export { getActivityActionId } from './temporal-plugin/action-id.ts';
