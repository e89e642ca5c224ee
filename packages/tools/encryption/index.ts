/** `mandate-tools/encryption`: lets your own Temporal workers and clients share encrypted payloads with Mandate. */
export { createDataConverter } from './data-converter.ts';
export { EncryptionPlugin } from './plugin.ts';
