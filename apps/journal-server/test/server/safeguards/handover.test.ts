/** A change of the members drops no last copy of a key, of the hardware facts or of the history. */
import { status } from '@grpc/grpc-js';
import type { LeaderClient, MemberFacts } from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import { describe, expect, test } from 'vitest';
import { Handover } from '../../../src/server/members/handover.ts';
import type { OwnHoldings } from '../../../src/server/members/holdings.ts';

/** What one member keeps outside the log. Keys and pages are short texts. */
class Disk implements OwnHoldings {
  readonly storedKeys = new Set<string>();
  readonly facts: string[] = [];
  readonly inventories: string[] = [];
  neededKeys: readonly string[] = [];
  isRunning = true;
  isFull = false;
  hasWholeHistory = true;
  duringCheck = (): void => undefined;

  keys(): readonly Uint8Array[] {
    return Array.from(this.storedKeys, (key) => Buffer.from(key));
  }

  addKey(key: Uint8Array): Promise<unknown> {
    if (this.isFull) return Promise.reject(new Error('the disk is full'));
    return Promise.resolve(this.storedKeys.add(Buffer.from(key).toString()));
  }

  findKeys(): Promise<readonly string[]> {
    return Promise.resolve(this.neededKeys.filter((key) => !this.storedKeys.has(key)));
  }

  factsPage(page: number): string | undefined {
    return this.facts[page];
  }

  addFacts(page: string): void {
    this.facts.push(page);
  }

  inventoryPages(): Iterable<string> {
    return this.inventories;
  }

  check(): Promise<void> {
    this.duringCheck();
    return this.hasWholeHistory ? Promise.resolve() : Promise.reject(new Error('the history is damaged'));
  }

  /** Responds to a call of the leader. */
  async respond(
    method: string,
    request: { readonly page: never; readonly key: Uint8Array },
  ): Promise<unknown> {
    if (!this.isRunning) throw new RpcError(status.UNAVAILABLE, 'no response');
    if (method === 'GetHoldings') return { keys: this.keys(), facts: this.factsPage(request.page) };
    if (method === 'AddSecretKey') await this.addKey(request.key);
    if (method === 'ShareFacts') this.addFacts(request.page);
    if (method === 'ShareInventories') this.inventories.push(request.page);
    if (method === 'CheckHoldings') await this.check();
    return {};
  }
}

/** Member 1 leads, member 2 is a voter, and member 3 is a learner. */
function cluster() {
  const disks = [new Disk(), new Disk(), new Disk()] as const;
  const roles: MemberFacts['role'][] = ['leader', 'follower', 'learner'];
  const facts = () => ({
    nodeId: 1,
    members: roles.map((role, at) => ({ id: at + 1, role }) as MemberFacts),
  });
  const ask: LeaderClient['ask'] = ({ id }, { path }, request) =>
    disks[id - 1]?.respond(path.replace(/.*\//u, ''), request as never) as never;
  const [leader, voter, learner] = disks;
  return { leader, voter, learner, roles, prepare: new Handover(facts, leader, { ask }).prepare };
}

const REFUSED = { code: 'membershipInvalid' };

test('a learner gets all keys before its vote, and no vote if it cannot store them', async () => {
  const { leader, learner, prepare } = cluster();
  leader.storedKeys.add('old').add('new');
  learner.isFull = true;
  await expect(prepare({ coming: 3 })).rejects.toMatchObject(REFUSED);
  learner.isFull = false;
  await prepare({ coming: 3 });
  expect([...learner.storedKeys]).toEqual(['old', 'new']);
});

describe('before a member is removed', () => {
  test('the leader takes its keys and all pages of its facts', async () => {
    const { leader, voter, prepare } = cluster();
    voter.storedKeys.add('last');
    voter.facts.push('first page', 'second page');
    leader.isFull = true;
    await expect(prepare({ leaving: 2 })).rejects.toMatchObject(REFUSED);
    leader.isFull = false;
    await prepare({ leaving: 2 });
    expect([[...leader.storedKeys], leader.facts]).toEqual([['last'], voter.facts]);
  });

  test('it must respond if no other member has a needed key', async () => {
    const { leader, voter, prepare } = cluster();
    leader.neededKeys = ['last'];
    voter.isRunning = false;
    await expect(prepare({ leaving: 2 })).rejects.toMatchObject(REFUSED);
    leader.storedKeys.add('last');
    await prepare({ leaving: 2 });
  });

  test('a voter that stays must have the whole history, and a learner counts only if it gets the vote', async () => {
    const { leader, learner, prepare } = cluster();
    leader.hasWholeHistory = false;
    await expect(prepare({ leaving: 2 })).rejects.toMatchObject(REFUSED);
    await prepare({ leaving: 2, coming: 3 });
    learner.hasWholeHistory = false;
    await expect(prepare({ leaving: 2, coming: 3 })).rejects.toMatchObject(REFUSED);
  });

  test('the leader writes its keys again, because a key in memory can have lost its file', async () => {
    const { leader, prepare } = cluster();
    leader.storedKeys.add('in memory');
    leader.isFull = true;
    await expect(prepare({ leaving: 2 })).rejects.toMatchObject(REFUSED);
  });

  test('a leader that leaves gives all that it has to a voter', async () => {
    const { leader, voter, prepare } = cluster();
    leader.storedKeys.add('last');
    leader.facts.push('first page', 'second page');
    leader.inventories.push('packages');
    voter.isRunning = false;
    await expect(prepare({ leaving: 1 })).rejects.toMatchObject(REFUSED);
    voter.isRunning = true;
    await prepare({ leaving: 1 });
    expect([[...voter.storedKeys], voter.facts, voter.inventories]).toEqual([
      ['last'],
      leader.facts,
      ['packages'],
    ]);
  });

  test('the handover is repeated if the members have changed meanwhile', async () => {
    const { voter, roles, prepare } = cluster();
    voter.duringCheck = () => void (roles[1] = 'learner');
    await expect(prepare({ leaving: 1 })).rejects.toMatchObject({ code: 'membershipPending' });
    await expect(prepare({ leaving: 1 })).rejects.toMatchObject(REFUSED);
  });
});
