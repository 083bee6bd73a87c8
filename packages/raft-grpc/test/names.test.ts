import { EventEmitter, once } from 'node:events';
import { connect } from 'node:net';
import { toNodeId } from '@pact-journal/raft-core';
import { afterEach, expect, it, vi } from 'vitest';
import { PeerNames, peerNames } from '../src/names/peer-names.ts';
import { peerTarget } from '../src/names/peer-target.ts';
import { PeerCaller } from '../src/outbound/peer-caller.ts';
import { startNode, stopAll } from './support/cluster.ts';
import { startNameServer } from './support/name-server.ts';

const PATIENT = { timeout: 60_000 };
const WITH_NIS = { 'nsswitch.conf': 'hosts: files nis dns\n' };
const hanging = (): Promise<never> => new Promise(() => undefined);
const outcomeOf = (lookup: Promise<readonly string[]>): Promise<unknown> =>
  lookup.then(String, (error: NodeJS.ErrnoException) => error.code);

afterEach(async () => {
  await stopAll();
  vi.restoreAllMocks();
});

it.each([
  ['a.b', {}, '127.0.0.1'],
  ['a.b.', {}, '127.0.0.2'],
  ['a.b', { 'resolv.conf': 'search cluster.test' }, '127.0.0.2'],
  ['a.b', { 'resolv.conf': 'search x\ndomain cluster.test\noptions rotate ndots:2' }, '127.0.0.1'],
  ['a.b', { hosts: '#127.0.0.9 a.b\n127.0.0.3\tother A.B\n::1 a.b\n127.0.0.8 c # a.b' }, '127.0.0.3,::1'],
  ['missing', {}, 'ENOTFOUND'],
  ['broken', {}, 'EAI_AGAIN'],
])('a direct lookup of %s with %j gives %s', async (host, files, outcome) => {
  const records = { 'a.b.cluster.test': '127.0.0.1', 'a.b': '127.0.0.2', 'broken.cluster.test': 'fails' };
  const { direct } = await startNameServer(records, files);
  expect(await outcomeOf(direct.find(host).then(({ addresses }) => addresses))).toBe(outcome);
});

it.each([{}, WITH_NIS])(
  'hanging names occupy one thread, and hold up no other name, with %j',
  async (files) => {
    const { direct } = await startNameServer({ a: 'silent', b: 'silent', c: '127.0.0.3' }, files);
    let threads = 0;
    const names = new PeerNames(direct, () => ((threads += 1), hanging()));
    const slow = ['a', 'b', 'a', 'b'].map((host) => names.lookUp(host));
    expect(await Promise.race([...slow, names.lookUp('c')])).toEqual(['127.0.0.3']);
    expect([threads, new Set(slow).size]).toEqual([1, 2]);
  },
);

it('DNS cannot deny a name that another source of the system may have', async () => {
  const records: Record<string, string> = {};
  const { direct, asked } = await startNameServer(records, WITH_NIS);
  const nis = new EventEmitter();
  const names = new PeerNames(direct, () => once(nis, 'response') as Promise<string[]>);
  const [inNis, late] = [names.lookUp('a'), names.lookUp('b')];
  await expect.poll(() => asked, PATIENT).toEqual(expect.arrayContaining(['a', 'b']));
  records['b'] = '127.0.0.2';
  expect(await late).toEqual(['127.0.0.2']);
  nis.emit('response', '127.0.0.1');
  expect(await inNis).toEqual(['127.0.0.1']);
});

it('a peer stays reachable while its name fails or hangs, but not after its record is deleted', async () => {
  const records: Record<string, string> = { peer: '127.0.0.1' };
  const { direct } = await startNameServer(records);
  const names = new PeerNames(direct, async (host) => (await direct.find(host)).addresses);
  const lookUp = vi.spyOn(peerNames, 'lookUp').mockImplementation((host) => names.lookUp(host));
  vi.spyOn(peerNames, 'lastKnown').mockImplementation((host) => names.lastKnown(host));
  const { address } = await startNode(1, { answerCall: (_, data) => Promise.resolve(data) });
  const port = Number(address.split(':')[1]);
  const caller = new PeerCaller({ id: toNodeId(2), clusterId: 'test' });
  const call = (): Promise<string> =>
    caller
      .call(
        { id: toNodeId(1), address: `peer:${port}` },
        Uint8Array.of(7),
        60_000,
        new AbortController().signal,
      )
      .then(String, String);
  const callAnew = (): Promise<string> => (caller.close(), call());
  expect(await call()).toBe('7');
  const socket = connect({ host: 'peer', port, lookup: names.forSockets });
  await once(socket, 'connect');
  socket.destroy();

  records['peer'] = 'fails';
  await expect.poll(() => outcomeOf(names.lookUp('peer')), PATIENT).toBe('EAI_AGAIN');
  expect(await callAnew()).toBe('7');
  lookUp.mockImplementationOnce(hanging);
  expect(await callAnew()).toBe('7');

  delete records['peer'];
  await expect.poll(callAnew, PATIENT).toMatch(/Name resolution failed.*ENOTFOUND/u);
  records['peer'] = '127.0.0.1';
  await expect.poll(call, PATIENT).toBe('7');
  caller.close();
});

it.each(['10.0.0.1:1', '[::1]:1', 'unix:/run/a', 'dns:///a:1'])('grpc-js itself resolves %s', (address) => {
  expect(peerTarget(address)).toBe(address);
});
