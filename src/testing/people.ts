import { createPersonalToken } from '../activities/approval/decision-proof.ts';
import { MandateError, parseInput } from '../client/error.ts';
import { GroupName, KnownId } from '../contract/approval/principal.ts';
import type { Store } from '../store/open.ts';
import type { TestMandateOptions } from './types.ts';

const TOKEN_LIFETIME_MS = 7 * 86_400_000;

/** The people of a test, with their groups and personal tokens. */
export class TestPeople {
  private readonly store: Store;
  private readonly members: ReadonlyMap<string, readonly string[]>;
  private readonly tokens = new Map<string, string>();
  private readonly additions = new Map<string, Promise<void>>();

  constructor(store: Store, groups: TestMandateOptions['groups'] = {}) {
    this.store = store;
    this.members = new Map(Object.entries(groups).map(([group, members]) => [parseInput(GroupName, group), members]));
  }

  /** Adds these people and the members of all groups. */
  async addAll(people: readonly string[] = []): Promise<void> {
    for (const id of [people, ...this.members.values()].flat()) await this.add(id);
  }

  /** Adds a person with a token, unless the test has that person already. */
  add(id: string): Promise<void> {
    const adding = this.additions.get(id) ?? this.save(id);
    this.additions.set(id, adding);
    return adding;
  }

  listMembers(group: string): readonly string[] {
    return this.members.get(group) ?? [];
  }

  listGroups(id: string): string[] {
    return [...this.members.keys()].filter((group) => this.listMembers(group).includes(id));
  }

  getToken(id: string): string {
    const token = this.tokens.get(id);
    if (token !== undefined) return token;
    throw new MandateError(
      'InvalidInput',
      `The test has no person "${id}". Add the person to the option "people" or "groups".`,
    );
  }

  private async save(id: string): Promise<void> {
    const { principals, tokens } = this.store;
    const changer = { by: 'test', time: new Date().toISOString() };
    await principals.add(
      { id: parseInput(KnownId, id), kind: 'person', groups: this.listGroups(id), email: null },
      changer,
    );
    const { token, id: tokenId, publicKey } = createPersonalToken();
    const expiresAt = new Date(Date.now() + TOKEN_LIFETIME_MS).toISOString();
    await tokens.issueToActivePerson({ id: tokenId, publicKey, principal: id, label: 'test', expiresAt }, changer);
    this.tokens.set(id, token);
  }
}
