import { expect, it } from 'vitest';
import { aCommit, vcluster } from '../src/testing/index.ts';

it.each([
  [{ sysctl: { 'vm.swappiness': '10' } }, 'changes.sysctl'],
  [{ packages: { slurmd: 23.1 } }, 'packages["slurmd"]: must be a text, a whole number, null or an object'],
])('a builder refuses %j instead of leaving it out', (declared, reason) => {
  expect(() => aCommit(vcluster('ml'), declared as object)).toThrow(reason);
});
