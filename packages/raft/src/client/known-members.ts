import type { Member } from '@pact-journal/raft-core';

export type MemberAddress = Pick<Member, 'id' | 'address'>;

const keyOf = ({ id, address }: MemberAddress): string => `${id} ${address}`;

/** The members that a client tries in turn: the configured ones, and the ones that the group has named. */
export class KnownMembers {
  readonly #configured: readonly MemberAddress[];
  readonly #failed = new Set<string>();
  #first: readonly MemberAddress[] | undefined;
  #newest: readonly MemberAddress[] | undefined;

  constructor(configured: readonly MemberAddress[]) {
    this.#configured = configured;
  }

  /** Call it with each answer of a member. */
  learn(members: readonly MemberAddress[]): void {
    this.#failed.clear();
    this.#newest = members;
    this.#first ??= members;
  }

  /** Chooses at random among the members that have not failed since the last answer. Former members come last. */
  next(failed?: MemberAddress): MemberAddress {
    if (failed !== undefined) this.#failed.add(keyOf(failed));
    // A configured address can be a proxy, so it counts until its member moves.
    const unmoved = new Set(this.#first?.map(keyOf));
    const present = (this.#newest ?? []).map(
      (member) => this.#configured.find(({ id }) => id === member.id && unmoved.has(keyOf(member))) ?? member,
    );
    for (const members of [
      present.filter((each) => this.#configured.includes(each)),
      present,
      this.#configured,
    ]) {
      const left = members.filter((each) => !this.#failed.has(keyOf(each)));
      const chosen = left[Math.floor(Math.random() * left.length)];
      if (chosen !== undefined) return chosen;
    }
    this.#failed.clear();
    return this.next();
  }
}
