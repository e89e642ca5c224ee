import type { Migration } from 'kysely';

export const denials: Migration = {
  async up() {},
};
