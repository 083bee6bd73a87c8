/** A new key loses no secret, and an erased secret leaves no copy. */
import { hash } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { JournalCommand } from '@pact-journal/journal-state';
import { anIdentity } from '@pact-journal/journal-state/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { KEY_BYTES, keyIdOf, KeyRing } from '../../../src/server/secrets/key-ring.ts';
import { secretsFeature } from '../../../src/server/secrets/secret-service.ts';
import { aLeader } from './leader.ts';
import { aConfig, log, scratchDirectory } from './scratch.ts';

const OLD = Buffer.alloc(KEY_BYTES, 1);
const NEW = Buffer.alloc(KEY_BYTES, 2);
const SOON = { interval: 10, timeout: 8_000 };
const author = anIdentity();
const hashOf = (content: string): string => `sha256:${hash('sha256', content)}`;

type Handler = (request: object, context: object) => unknown;

/** Two members with the same journal, each with its own keys. Their calls need no network. */
async function twoMembers() {
  const { group, machine, submit, backup } = await aLeader('');
  const config = await aConfig();
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  /** The outputs of nodes that can quote a secret. */
  const outputs: string[] = [];
  const direct = (_method: unknown, handler: Handler): Handler => handler;
  const ask = ({ id }: { id: number }, { path }: { path: string }, request: object): Promise<unknown> =>
    (id === 1 ? leader : other).call(path, request);

  function aMember(nodeId: number) {
    const keys = new KeyRing(join(scratchDirectory(), 'keys'));
    const alarms = new Alarms();
    const member = {
      ...{ alarms, config, keys, log, machine },
      group: { ...group, whoLeads: () => undefined },
      signal: stopping.signal,
      facts: () => ({ nodeId, members: [1, 2].map((id) => ({ id, grpc: 'address' })) }),
      journal: () => machine.state,
      rpc: { write: direct, unary: direct, leader: direct },
      writer: { submit: (command: JournalCommand) => submit(command) },
      leaderClient: { ask },
      askMember: ask,
      requireLeader: () => undefined,
    };
    const { methods = {}, secrets } = secretsFeature(member as never, backup, {
      quoting: () => outputs,
    } as never);
    const link = { isUp: true };
    const call = async (name: string, request: object): Promise<unknown> => {
      if (!link.isUp) throw new Error('no response');
      const path = Object.keys(methods).find((each) => each.endsWith(name)) ?? '';
      return await (methods[path] as unknown as Handler)(request, { author, caller: { kind: 'member' } });
    };
    return { alarms, call, keys, link, secrets };
  }

  // The journal decrypts with the keys of the member that is created last.
  const other = aMember(2);
  const leader = aMember(1);
  /** Stores a secret in plain, and returns its hash. */
  const store = async (content: string): Promise<string> => {
    await submit({ type: 'StoreContent', author, data: btoa(content), secret: true });
    return hashOf(content);
  };
  /** Stores a secret with the old key, which only this ring has. */
  const storeWithOldKey = async (content: string, ring: KeyRing): Promise<string> => {
    const sealed = { hash: hashOf(content), key_id: await ring.add(OLD) };
    await submit({ type: 'SetSecretKey', author, key_id: sealed.key_id });
    const data = await ring.encrypt(sealed.key_id, sealed.hash, Buffer.from(content));
    await submit({ type: 'StoreContent', author, data, sealed, secret: true });
    return sealed.hash;
  };
  const read = (stored: string): string => Buffer.from(machine.state.fileContent(stored) ?? []).toString();
  return { leader, other, outputs, store, storeWithOldKey, read, state: machine.state };
}

describe('a new key', () => {
  test('is used only after all members have stored it', async () => {
    const { leader, other, state } = await twoMembers();
    await expect(leader.call('UseSecretKey', { key: NEW.subarray(1) })).rejects.toThrow('must have 32 bytes');
    other.link.isUp = false;
    await expect(leader.call('UseSecretKey', { key: NEW })).rejects.toThrow('not all members have the key');
    expect(state.secrets.keyId).toBeUndefined();
    other.link.isUp = true;
    await leader.call('UseSecretKey', { key: NEW });
    expect(state.secrets.keyId).toBe(keyIdOf(NEW));
    for (const { keys } of [leader, other])
      expect(await new KeyRing(keys.directory).load(keyIdOf(NEW))).toBe(true);
  });

  test('encrypts all earlier secrets, and the previous key stays for old backups', async () => {
    const { leader, store, storeWithOldKey, read, state } = await twoMembers();
    const hashes = [await store('plain'), await storeWithOldKey('sealed', leader.keys)];
    await leader.call('UseSecretKey', { key: NEW });
    await leader.secrets.start();
    await expect
      .poll(() => hashes.map((each) => state.secrets.keyOf(each)), SOON)
      .toEqual([NEW, NEW].map(keyIdOf));
    expect(hashes.map(read)).toEqual(['plain', 'sealed']);
    expect(leader.keys.kept([keyIdOf(NEW)]).map(keyIdOf)).toEqual([OLD, NEW].map(keyIdOf));
  });

  test('leaves a secret whose key is missing as it is, and encrypts the others', async () => {
    const { leader, store, storeWithOldKey, state } = await twoMembers();
    const plain = await store('plain');
    const sealed = await storeWithOldKey('sealed', new KeyRing(scratchDirectory()));
    await leader.call('UseSecretKey', { key: NEW });
    await leader.secrets.start();
    await expect.poll(() => state.secrets.keyOf(plain), SOON).toBe(keyIdOf(NEW));
    expect(state.secrets.keyOf(sealed)).toBe(keyIdOf(OLD));
  });
});

test('a member without a key raises an alarm, until it has copied the key from another member to its disk', async () => {
  const { leader, other, storeWithOldKey, read } = await twoMembers();
  const stored = await storeWithOldKey('sealed', other.keys);
  other.link.isUp = false;
  await leader.secrets.findKeys();
  expect(leader.alarms.list()).toMatchObject([{ code: 'secretKeyMissing' }]);
  expect(await leader.call('GetSecretStatus', {})).toMatchObject({
    members: [{ missingKeyIds: [keyIdOf(OLD)] }, { answered: false, finishedRemovals: 0 }],
  });
  other.link.isUp = true;
  await leader.secrets.findKeys();
  expect([leader.alarms.list(), read(stored)]).toEqual([[], 'sealed']);
  expect(await new KeyRing(leader.keys.directory).load(keyIdOf(OLD))).toBe(true);
});

test('a member hands over a key whose file was deleted only while the journal needs it', async () => {
  const ring = new KeyRing(scratchDirectory());
  const keyId = await ring.add(OLD);
  rmSync(join(ring.directory, `${keyId}.key`));
  expect([ring.kept([keyId]).length, ring.kept([]).length]).toEqual([1, 0]);
});

test('erasing a secret also erases the outputs of nodes that can quote it, and nothing else', async () => {
  const { leader, outputs, store, state } = await twoMembers();
  const secret = await store('password');
  const output = await store('wrong: password');
  const unrelated = await store('unrelated');
  outputs.push(output);
  await leader.call('EraseContent', { hash: secret });
  expect([secret, output, unrelated].map((each) => state.secrets.isErased(each))).toEqual([
    true,
    true,
    false,
  ]);
});
