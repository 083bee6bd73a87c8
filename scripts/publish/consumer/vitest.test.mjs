import { expect, it } from 'vitest';
import entries from './entries.json';
import machineCases from './machines/cases.cjs';

it.each(entries)('%s', async (path) => {
  expect(Object.keys(await import(path))).not.toHaveLength(0);
});

machineCases((name, run) => it(name, run, 60_000), await import('@pact-journal/raft-core/testing'));
