// Hooks load this file for each call, so it imports nothing.

/** The systems that a coding agent runs on. `wsl` is Linux inside Windows, whose drives are below /mnt. */
export const PLATFORMS = ['linux', 'macos', 'windows', 'wsl'] as const;

export type Platform = (typeof PLATFORMS)[number];
