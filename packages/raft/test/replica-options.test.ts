import { expect, it } from 'vitest';
import { namesFrom, startNameServer } from '../../raft-grpc/test/support/name-server.ts';
import { checkOptions } from '../src/options.ts';
import { FoundingGuard, hasDnsRecord } from '../src/replicas/founding-guard.ts';
import { checkReplicas, ownIdOf } from '../src/replicas/replica-options.ts';
import { Versions } from './own-group.ts';

const address = 'db2-{n}.db2:7001';

it('the id comes from a host name that matches the pattern', () => {
  const replicas = checkReplicas({ address });
  expect(['db2-0', 'DB2-11.db2.example'].map((host) => ownIdOf(replicas, host))).toEqual([1, 12]);
  for (const host of ['db2-5d4f-24567', 'web-1', 'db2-01', 'db2--1', ''])
    expect(() => ownIdOf(replicas, host)).toThrow('does not match db2-{n}.db2:7001');
});

it.each([
  [{ replicas: 3 }, 'option replicas: use {'],
  [{ replicas: { address: 'db:7001' } }, 'it needs {n}'],
  [{ replicas: { address: 'db-{n}' } }, 'option replicas.address'],
  [{ replicas: { address, founders: '3' } }, 'not the string "3"'],
  [{ replicas: { address, founders: 1e9 } }, 'at most 9'],
  [{ replicas: { address, founding: false } }, 'one of auto'],
  [{ replicas: { address, founder: 3 } }, 'founders'],
  [{ replicas: { address }, members: { 1: 'db:1' } }, 'either members or replicas'],
])('%j is refused', (options, message) => {
  const usual = { id: 1, directory: 'd', stateMachine: new Versions() };
  expect(() => checkOptions({ ...usual, ...options } as never)).toThrow(message);
});

it.each([
  ['auto', 'missing', undefined],
  ['auto', 'empty', undefined],
  ['auto', 'silent', 'db2-4.db2 has a DNS record, but does not respond'],
  ['auto', 'unresolvable', 'the DNS lookup of db2-4.db2 fails'],
  ['ignoreSilent', 'silent', undefined],
  ['ignoreSilent', 'member', 'reports an existing group'],
  ['never', 'missing', "is 'never'"],
] as const)('founding %s, and the fifth replica is %s', async (founding, fifth, obstacle) => {
  const guard = new FoundingGuard({
    id: 1,
    replicas: checkReplicas({ address, founding }),
    knowsGroup: ({ id }) =>
      id <= 3 || (id === 5 && ['empty', 'member'].includes(fifth))
        ? Promise.resolve(id === 5 && fifth === 'member')
        : Promise.reject(new Error('no response')),
    hasRecord: (host) =>
      host === 'db2-4.db2' && fifth === 'unresolvable'
        ? Promise.reject(new Error('EAI_AGAIN'))
        : Promise.resolve(host === 'db2-4.db2' && fifth === 'silent'),
  });
  expect(guard.obstacle).toBeDefined();
  await guard.check();
  expect(guard.obstacle).toEqual(obstacle && expect.stringContaining(obstacle));
});

it('no further replica is looked up while a founder is missing', async () => {
  const asked: number[] = [];
  const guard = new FoundingGuard({
    id: 1,
    replicas: checkReplicas({ address }),
    knowsGroup: ({ id }) => (asked.push(id), Promise.reject(new Error('no response'))),
    hasRecord: () => Promise.resolve(false),
  });
  await guard.check();
  expect([asked, guard.obstacle]).toEqual([[2, 3], expect.stringContaining('the founder db2-1')]);
});

it.each([
  [{ 'db-0.db.shop.svc.cluster.test': '127.0.0.1' }, false],
  [{ 'db-0.db.shop.svc.cluster.test': '127.0.0.1', 'db-3.db.shop.svc.cluster.test': '127.0.0.1' }, true],
  [{ 'db-0.db.shop.svc.cluster.test': '127.0.0.1', 'db-3.db.shop.svc.cluster.test': 'fails' }, 'unknown'],
  [{ 'db-0.db.cluster.test': '127.0.0.1' }, 'unknown'],
  [{ 'db-0.db.shop.svc.cluster.test': '127.0.0.1', 'db-3.db': 'silent' }, false],
  [{}, 'unknown'],
])(
  "without upstream DNS, only the domain of the founder's service can deny a replica: %j",
  async (records, exists) => {
    const { direct } = await startNameServer({ 'db-3.db': 'fails', ...records });
    const names = namesFrom(direct);
    expect(await hasDnsRecord('db-3.db', 'db-0.db', names).catch(() => 'unknown')).toBe(exists);
  },
);
