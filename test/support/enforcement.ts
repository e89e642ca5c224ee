import { createHandlers, type Handlers } from '../../src/agent-runtime/enforcement/handlers.ts';
import { EnforcementSettings } from '../../src/policy/enforcement/settings.ts';

export const BUILT_IN_HANDLERS: Handlers = createHandlers([], () => undefined);

/** The defaults without configuration. */
export const ENFORCEMENT = { ...EnforcementSettings.parse({}), handlers: BUILT_IN_HANDLERS };
