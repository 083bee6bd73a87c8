import { expect, it } from 'vitest';
import { nativeSha256 as sha256 } from '../src/node/index.ts';
import { aCommit, JournalFixture } from '../src/testing/index.ts';
import { seeded } from './seeded.ts';

it('finds each earlier value of a key with a long history, in any order and while it grows', () => {
  const fixture = new JournalFixture({ rules: 'newest', sha256 });
  const random = seeded(1);
  const values: (string | undefined)[] = [];
  for (let sequence = 0; sequence < 2_000; sequence += 1) {
    const isSet = sequence > 3 && random.chance(0.7);
    fixture.append(aCommit('Global', { kernel: { [isSet ? 'vm.a' : 'vm.b']: String(sequence) } }));
    values.push(isSet ? String(sequence) : values.at(-1));
    const at = random.below(values.length);
    for (const each of [at, Math.min(at + 1, sequence), Math.max(0, at - 1)])
      expect(fixture.journal.effectiveConfigAt('Global', each).kernel.get('vm.a')?.value).toBe(values[each]);
  }
});
