/** The result of `apply` depends on the command alone: not on the stack, the heap, or the versions of Node and of this package. */
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { decodeUtf8, encodeUtf8 } from '../src/canonical.ts';
import { decodeCommand, encodeCommand, JournalState, RULES_NEWEST } from '../src/index.ts';
import { commandLogs } from '../src/properties/index.ts';
import { aCommit, anEnvelope, vcluster } from '../src/testing/index.ts';
import { lowerCase, nfkc } from '../src/unicode.ts';

const commit = anEnvelope({
  type: 'AppendEntry',
  entry: aCommit(vcluster('ml'), { kernel: { 'vm.a': '1' } }),
});

test('a command of newer rules has its own code, and changes nothing', () => {
  const journal = new JournalState();
  const newer = { ...commit, request_id: 'first', rules: RULES_NEWEST + 1 };
  for (const { result } of [journal.apply(newer), journal.applyBytes(encodeCommand(newer))])
    expect(result).toMatchObject({ type: 'ValidationError', code: 'rulesUnsupported' });
  expect(() => decodeCommand(encodeCommand(newer))).toThrow(
    expect.objectContaining({ code: 'rulesUnsupported' }),
  );
  expect(journal.digest()).toBe(new JournalState().digest());
  expect(journal.apply({ ...commit, rules: -1 }).result).toMatchObject({ code: 'malformed' });
});

test('a deep value in any place of a command has the result of a shallow one', () => {
  const wrap = (json: unknown, place: { left: number }): unknown => {
    if ((place.left -= 1) === -1) return 'HERE';
    if (typeof json !== 'object' || json === null) return json;
    if (Array.isArray(json)) return json.map((each) => wrap(each, place));
    return Object.fromEntries(Object.entries(json).map(([key, each]) => [key, wrap(each, place)]));
  };
  const brackets = fc.constantFrom<readonly [string, string]>(['[', ']'], ['{"Node":', '}']);
  fc.assert(
    fc.property(
      commandLogs(fc, { maxLength: 4 }),
      fc.nat(30),
      fc.nat(RULES_NEWEST),
      brackets,
      (log, left, rules, [open, close]) => {
        const [shallow, deep] = [5, 10_000].map((levels) => {
          const journal = new JournalState();
          const results = log.map((envelope) => {
            const json: unknown = JSON.parse(decodeUtf8(encodeCommand({ ...envelope, rules })));
            const value = `${open.repeat(levels)}0${close.repeat(levels)}`;
            return journal.applyBytes(
              encodeUtf8(JSON.stringify(wrap(json, { left })).replace('"HERE"', value)),
            ).result;
          });
          return [results, journal.digest()];
        });
        expect(deep).toEqual(shallow);
      },
    ),
    { numRuns: 40 },
  );
});

test('host lists that no heap could hold are refused', () => {
  const lists = `{"host_list":"${'n'.repeat(100_000)}[1-250000]"}`;
  const { result } = new JournalState().applyBytes(encodeUtf8(`{"command":${lists},"with_ranges":true}`));
  expect(result).toMatchObject({ code: 'malformed' });
});

test('names are folded as in Unicode 17', () => {
  const isKnown = process.versions['unicode'] === '17.0';
  const text = Array.from({ length: isKnown ? 0x2fa20 : 0x1c80 }, (_, code) =>
    String.fromCodePoint(code),
  ).join('');
  expect(lowerCase(text) === text.toLowerCase()).toBe(true);
  expect(nfkc(text) === text.normalize('NFKC')).toBe(true);
});

test('names are folded alike with the tables of an older or a newer Unicode', () => {
  // This runtime knows no capital outside of ASCII, except for one that Unicode 17 lacks.
  vi.spyOn(String.prototype, 'toLowerCase').mockImplementation(function (this: string) {
    return this.replace('A', 'a').replace('\u0378', '\u0379');
  });
  const folded = lowerCase('A\u0378\u{10d50}');
  vi.restoreAllMocks();
  expect(folded).toBe('a\u0378\u{10d70}');
});
