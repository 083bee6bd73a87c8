/** The first overview after a start, on a history that does not fit into the cache. */
import { expect, it } from 'vitest';
import { deltaOf, JournalState, RULES_NEWEST, SYSTEM_IDENTITY, type JournalCommand } from '../src/index.ts';
import { nativeSha256 } from '../src/node/index.ts';
import { toEnd } from '../src/steps.ts';
import { anEntry, anIdentity } from '../src/testing/index.ts';

const PLAN = { healthy_seconds: 4, silent_seconds: 10, timeout_seconds: 120, waves: '100%' };
const DAY_MS = 86_400_000;
const DAYS = 1_200;
/** Other entries make the history larger than the cache. */
const FILLER = 'x'.repeat(100);
const FILLERS_PER_DAY = 20;

/** Each day has one rollout. Every second one belongs to a site, and every fifth one is reverted. */
function history(): { readonly state: JournalState; readonly reverted: readonly number[] } {
  const state = new JournalState({ sha256: nativeSha256 });
  const author = anIdentity({ role: 'pact-platform-admin' });
  const reverted: number[] = [];
  for (let day = 0; day < DAYS; day += 1) {
    const submit = (command: JournalCommand): void => {
      const { result } = state.apply({
        command,
        rules: RULES_NEWEST,
        time: new Date(day * DAY_MS).toISOString(),
      });
      if (result.type === 'ValidationError') throw new Error(result.reason);
    };
    const id = state.entryCount;
    const isReverted = day % 5 === 0;
    const key = day % 2 === 0 ? 'vm.site' : `vm.day${String(day)}`;
    const values = [{ scope: 'Global' as const, state_delta: deltaOf({ kernel: { [key]: String(day) } }) }];
    const site = day % 2 === 0 && { policy_ref: 'site:hpc' };
    submit({
      type: 'CommitChange',
      author,
      change: { groups: [], moves: [], values },
      rollout: PLAN,
      ...site,
    });
    submit({
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout: { id, step: isReverted ? 'undo' : 'complete' },
    });
    if (isReverted && site === false) reverted.push(id);
    for (let count = 0; count < FILLERS_PER_DAY; count += 1)
      submit({
        type: 'AppendEntry',
        entry: anEntry({ entry_type: 'ExecLog', scope: { Node: 'n1' }, state_delta: null, message: FILLER }),
      });
  }
  return { state, reverted };
}

it('reads each segment once, even if two callers overlap, and finds the recent failures', () => {
  const { state, reverted } = history();
  const snapshot = state.snapshot();
  const sections = new Map(
    snapshot.sections.map((each) => [each.key, Array.from(each.records(), (bytes) => bytes.slice())]),
  );
  snapshot.release();
  const reads: string[] = [];
  const read = (key: string): readonly Uint8Array[] => {
    if (key.startsWith('entries/')) reads.push(key);
    return sections.get(key) ?? [];
  };
  state.evict({ source: { read }, cacheSizeBytes: 7 * 2 ** 20, has: (key) => sections.has(key) });

  const { changes } = state.review;
  const [ahead, asked] = [changes.readWants(), changes.hasSites()];
  while (asked.next().done !== true) ahead.next();
  const facts = { nowMs: DAYS * DAY_MS, nodes: new Map(), verdictOf: () => undefined };
  const overview = toEnd(changes.overview({ ...facts, partOf: (entry) => entry }));

  expect(overview.changes.map(({ id }) => id)).toEqual(reverted.slice(-3));
  expect(reads.length).toBeGreaterThan(9);
  expect(reads).toEqual([...new Set(reads)]);
});
