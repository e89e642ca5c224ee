import type { Migration } from 'kysely';

export const invitations: Migration = {
  async up() {},
};
