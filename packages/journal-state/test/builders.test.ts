import { expect, it } from 'vitest';
import { aCommit, vcluster } from '../src/testing/index.ts';

it.each([
  [{ sysctl: { 'vm.swappiness': '10' } }, 'there is no kind "sysctl": use mounts, files'],
  [{ packages: { slurmd: 23.1 } }, 'packages[0].value: must be a string or null, not 23.1'],
])('a builder refuses %j instead of leaving it out', (declared, reason) => {
  expect(() => aCommit(vcluster('ml'), declared as object)).toThrow(reason);
});
