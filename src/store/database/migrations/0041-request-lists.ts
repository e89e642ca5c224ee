import type { Migration } from 'kysely';

export const requestLists: Migration = {
  async up() {},
};
