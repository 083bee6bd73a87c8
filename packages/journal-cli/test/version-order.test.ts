import { expect, it } from 'vitest';
import { comparePackageVersions } from '../src/updates/version-order.ts';

it.each([
  ['python3.11:i386', '1~~ 1~rc1 1 1-1~deb12u2 1-1 1-1+deb12u9 1-1+deb12u10 1a 1+b 1.9 1.10 1.a 1:0'],
  ['ssl.x86_64', '1~rc1-1 1-1.el9 1-1.el9_4 1-1.1 1^git-1 1.a-1 1.9-1 1_10-1 1:0-1'],
])('orders the versions of %s', (name, ascending) => {
  const versions = ascending.split(' ');
  for (const [at, a] of versions.entries())
    for (const [other, b] of versions.entries())
      expect(Math.sign(comparePackageVersions(name, a, b)), `${a} ${b}`).toBe(Math.sign(at - other));
});
