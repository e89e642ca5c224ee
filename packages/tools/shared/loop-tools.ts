/** The tools that Mandate adds to a stage's own. */
export const LOOP_TOOL_NAMES: readonly string[] = ['clear_plan', 'keep_plan', 'finish', 'ask_person', 'give_up'];

/** No turn has both `keep_plan` and `finish`. */
export const MAX_LOOP_TOOLS = LOOP_TOOL_NAMES.length - 1;
