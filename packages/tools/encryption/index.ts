/** `mandate-tools/encryption`: lets your own Temporal workers and clients share encrypted payloads with Mandate. */
export { createDataConverter, failureConverterPath } from './data-converter.ts';
