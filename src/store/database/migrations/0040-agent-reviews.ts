import type { Migration } from 'kysely';

export const agentReviews: Migration = {
  async up() {},
};
