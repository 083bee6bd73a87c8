/** The parts of `node scripts/mutate.ts` that need no Stryker. */
import { expect, test } from 'vitest';
import { onlyKills, summarize } from '../mutation/report.ts';
import { select } from '../mutation/selection.ts';

const FILES = [
  'packages/raft/test/a.test.ts',
  'packages/raft/test/long/slow.test.ts',
  'packages/raft-core/test/b.test.ts',
];

test('a directory stands for its sources, and only the quick tests of its package run', () => {
  const { sources, tests } = select(['packages/raft/src/'], [], FILES);
  expect(sources).toContain('packages/raft/src/index.ts');
  expect(tests).toEqual(['packages/raft/test/a.test.ts']);
});

test.each([
  [[], [], 'missing source'],
  [['packages/raft/src/none.ts'], [], 'does not exist'],
  [['packages/raft/src/index.ts:9-5'], [], 'no valid range'],
  [['README.md'], [], 'not in the src directory'],
  [['packages/raft/src/index.ts:1-5'], ['packages/raft/test/long/slow.test.ts'], 'has no quick test'],
])('%j with the tests %j is refused', (sources, tests, message) => {
  expect(() => select(sources, tests, FILES)).toThrow(message);
});

test('a mutant that no test has reached or finished survives, and is tested again in the next run', () => {
  const location = { start: { line: 1, column: 5 }, end: { line: 2, column: 4 } };
  const mutants = ['Killed', 'Survived', 'NoCoverage', 'RuntimeError'].map((status) => ({
    status,
    location,
    replacement: 'true',
  }));
  const report = { files: { 'a.ts': { source: 'if (a &&\n  b) stop();', mutants } } };
  expect(summarize(report).text).toContain('1 of 4 mutants killed\n  line 1: a && b  ->  true\n');
  expect([report, onlyKills(report), { files: {} }].map((each) => summarize(each).hasPassed)).toEqual([
    false,
    true,
    false,
  ]);
});
