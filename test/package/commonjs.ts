/** The tools of a project that cannot load ES modules. */
export const COMMONJS_TOOLS = { jest: '29.7.0', typescript: '5.7.3' };
