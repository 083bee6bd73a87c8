import { expect, test } from 'vitest';
import { remountOptions } from '../src/kinds/mounts/options.ts';

test.each([
  ['nfs4', 'vers=4.2,rw', 'vers=4.2,nofail,ro', 'ro'],
  ['xfs', 'noexec,noatime,ro', 'nosuid,rw', 'exec,atime,relatime,nosuid,rw'],
  ['tmpfs', 'size=1m,rw', 'rw', 'size=50%,rw'],
  ['nfs4', 'vers=4.1,rw', 'vers=4.2,ro', undefined],
  ['lustre', 'flock,rw', 'rw', undefined],
  ['tmpfs', 'rw', 'mode=700,rw', undefined],
])('on %s, the remount from %s to %s has the options %s', (type, former, wanted, options) => {
  expect(remountOptions(former.split(','), wanted.split(','), type, [])?.join()).toBe(options);
});

test('a bind mount returns to the flags of its source', () => {
  expect(remountOptions(['bind', 'nosuid', 'exec'], ['bind'], 'xfs', ['nosuid', 'noexec'])).toEqual([
    'noexec',
  ]);
});
