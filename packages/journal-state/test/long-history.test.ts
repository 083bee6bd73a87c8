/** Tests that the limits of V8's collections do not limit the history. */
import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { KeyCell } from '../src/config/cell.ts';
import { KeyTable } from '../src/config/keys.ts';
import { LIST_PART_SIZE, LargeList, LargeMap } from '../src/past/large.ts';
import {
  JournalFixture,
  aCommit,
  anIdentity,
  anOperation,
  node,
  nodes,
  restoreFrom,
} from '../src/testing/index.ts';

it('a map in parts behaves like a Map', () => {
  const step = fc.tuple(fc.nat(12), fc.option(fc.nat(3), { freq: 3 }));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const [large, model] = [new LargeMap<number, number>(3), new Map<number, number>()];
      const contents = (map: typeof large | typeof model): unknown => [
        map.size,
        steps.map(([key]) => [map.has(key), map.get(key)]),
      ];
      for (const map of [large, model]) {
        for (const [key, value] of steps) {
          if (value === null) map.delete(key);
          else map.set(key, value);
        }
      }
      expect(contents(large)).toEqual(contents(model));
      large.clear();
      expect(large.size).toBe(0);
    }),
    { seed: 1 },
  );
});

it.each([0, LIST_PART_SIZE, LIST_PART_SIZE + 1])('a list of %i items behaves like an array', (length) => {
  const model = Array.from({ length }, (_, at) => at);
  const list = new LargeList(model);
  expect([list.length, list.at(-1), list.at(length)]).toEqual([length, undefined, undefined]);
  expect([...list.from(length - 3)]).toEqual(model.slice(-3));
  expect([...list.reversed()].join()).toBe(model.reverse().join());
});

it('a key keeps more versions than one part of a list holds', () => {
  const cell = new KeyCell('Global', new KeyTable().intern('kernel', 'vm.swappiness'));
  const sequences = Array.from({ length: LIST_PART_SIZE + 9 }, (_, at) => 2 * at + 1);
  for (const seq of sequences) cell.set({ seq, setBy: seq - 1 }, null);
  expect(sequences.filter((seq) => cell.versionAt(seq + 1)?.setBy !== seq - 1)).toEqual([]);
});

const KEYS_MAX = 64;

/** A Map with V8's limit at a small scale: each key counts as 2^18 keys. */
class SmallMap<Key, Value> extends Map<Key, Value> {
  override get size(): number {
    return super.size * (2 ** 24 / KEYS_MAX);
  }

  override set(key: Key, value: Value): this {
    if (super.size === KEYS_MAX && !this.has(key)) throw new RangeError('Map maximum size exceeded');
    return super.set(key, value);
  }
}

it('a journal stores, restores and finds more events than a Map has keys', () => {
  vi.stubGlobal('Map', SmallMap);
  onTestFinished(() => void vi.unstubAllGlobals());
  const count = 2 * KEYS_MAX;
  const fixture = new JournalFixture();
  for (let at = 0; at < count; at += 1) {
    const author = anIdentity({ principal: `user${at}@example.org` });
    fixture.record(anOperation(`operation-${at}`, { author }));
    fixture.append(aCommit(nodes('n1', 'n2'), { kernel: { 'vm.shared': String(at) } }));
    fixture.append(
      aCommit(node(`n${at % 8}`), { kernel: { [`vm.key${at}`]: '1' } }, { author, ttl_seconds: 900 }),
    );
  }
  fixture.advance(900);
  expect(fixture.expire()).toHaveLength(count);
  fixture.record(anOperation('operation-0', { author: anIdentity({ principal: 'user0@example.org' }) }));

  for (const journal of [fixture.journal, restoreFrom(fixture.journal.snapshot())]) {
    expect(journal.operationCount).toBe(count);
    expect([...journal.entries({ author: 'user0@example.org' })]).toHaveLength(1);
    expect([...journal.keyChanges('kernel', 'vm.shared', {})]).toHaveLength(count);
  }
});
