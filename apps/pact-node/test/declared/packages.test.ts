/** The rules for declared packages that do not depend on the package manager. */
import { expect, it } from 'vitest';
import { packageKind } from '../../src/kinds/packages/package.ts';
import { AptNode, packages } from './apt.ts';

function managed(installed: string): AptNode {
  const node = new AptNode(installed, {
    'lib=1': '',
    'lib=2': '',
    'tool=1': 'lib=1',
    'tool=2': 'lib=2',
    'spare=2': '',
  });
  node.header = { managesPackages: true };
  return node;
}

it('only compares packages without the policy', async () => {
  const node = new AptNode('spare=1', { 'tool=1': '' });
  await node.apply([]);
  expect((await node.apply(packages('spare=- tool=1'))).split('\n')).toEqual([
    'package spare: is installed: the policy does not manage packages',
    'package tool: is not installed: the policy does not manage packages',
  ]);
  expect(node.installed).toBe('spare=1');
});

it.each([
  ['spare=2', 'spare=2'],
  ['spare=-', ''],
])('returns to the previous version if any version is declared after %s', async (change, result) => {
  const node = managed('spare=1');
  await node.apply(packages('spare=*'));
  expect([await node.apply(packages(change)), node.installed]).toEqual(['', result]);
  expect([await node.apply(packages('spare=*'), { undoes: 2 }), node.installed]).toEqual(['', 'spare=1']);
});

it('keeps an undeclared package as long as a declared one needs it', async () => {
  const node = managed('spare=1');
  await node.apply(packages('lib=*'));
  await node.apply(packages('lib=* tool=*'));
  expect([await node.apply(packages('tool=*')), node.installed]).toEqual(['', 'lib=2 spare=1 tool=2']);
  expect([await node.apply([]), node.installed]).toEqual(['', 'spare=1']);
});

it.each([
  ['removes another package', 'lib=-', 'that would remove other packages: tool'],
  ['changes another declared package', 'lib=1 tool=2', 'that would change the declared package lib'],
  ['has an unknown package', 'unknown=*', "'unknown' was not found"],
])('refuses all packages of a commit that %s', async (_, change, reason) => {
  const node = managed('lib=1 spare=1 tool=1');
  expect(await node.apply(packages(`${change} spare=2`))).toContain(reason);
  expect(node.installed).toBe('lib=1 spare=1 tool=1');
});

it('names a failed refresh as the cause', async () => {
  const node = managed('spare=1');
  node.isReachable = false;
  expect(await node.apply(packages('spare=4'))).toContain(
    'the refresh of the repositories has failed: E: Failed to fetch',
  );
});

it('refuses a wave if no repository has a version that it replaces, unless that is accepted', async () => {
  const node = managed('lib=1 spare=1 tool=1');
  const lossesOf = (change: string) =>
    packageKind.findLosses?.(node.host, node.bundle([]), node.bundle(packages(change)));
  node.withdraw('lib=1');
  expect(await lossesOf('tool=2')).toEqual([expect.stringContaining('pass --accept-loss package:lib')]);
  expect(await lossesOf('spare=2')).toEqual([]);
  node.header = { ...node.header, acceptedLosses: ['package:lib'] };
  expect([await lossesOf('tool=2'), node.installed]).toEqual([[], 'lib=1 spare=1 tool=1']);
});

it('does not call a version lost if the refresh has failed', async () => {
  const node = managed('lib=1 spare=1 tool=1');
  node.withdraw('tool=1');
  node.isReachable = false;
  expect(await packageKind.findLosses?.(node.host, node.bundle([]), node.bundle(packages('tool=2')))).toEqual(
    ['packages tool: failed: the refresh of the repositories has failed: E: Failed to fetch'],
  );
});
