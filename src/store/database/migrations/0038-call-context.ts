import type { Migration } from 'kysely';

export const callContext: Migration = {
  async up() {},
};
