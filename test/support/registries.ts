/** The variables that a program needs to reach a registry. vitest.config.ts hides them from other programs. */
export const ONLINE = {
  NODE_EXTRA_CA_CERTS: process.env['TEST_EXTRA_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'] ?? '',
};
