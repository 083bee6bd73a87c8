/** Applies sites to the journal of `requests.ts`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { restoreFrom } from '@pact-journal/journal-state/testing';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { expect } from 'vitest';
import { client, journal, open, pact } from '../intent/requests.ts';

export async function apply(text: string, flags = '', name = 's', status = 0): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-outcome-'));
  writeFileSync(join(folder, 'site.toml'), `name = "${name}"\n${text}`);
  return pact(`apply ${folder} ${flags}`, status).finally(() => rmSync(folder, { recursive: true }));
}

/** Lets the oldest open rollout reach n1, and then ends it. Returns its ID. */
export async function finish(step: 'complete' | 'undo'): Promise<number> {
  const [id = -1] = open();
  await journal.step(id, 'wave', ['n1']);
  await journal.step(id, 'pass', ['n1']);
  await journal.step(id, step);
  return id;
}

/** Returns the overview in a few words. It also checks that a member which has just started finds the same troubles. */
export async function answer(): Promise<string> {
  await journal.settle();
  const { changes, sites } = await client.changes.rollouts.overview();
  const facts = {
    nodes: new Map(),
    nowMs: Date.now(),
    partOf: <Entry>(entry: Entry) => entry,
    verdictOf: () => undefined,
  };
  expect(toEnd(restoreFrom(journal.state.snapshot()).review.changes.overview(facts)).changes).toEqual(
    changes,
  );
  return [
    ...sites.flatMap(({ in_effect, node_count, others }) => [
      `${in_effect}/${node_count}`,
      ...others.map(({ names, reason }) => `${names} ${reason}`),
    ]),
    ...changes.map(({ trouble }) => `alert: ${trouble}`),
  ].join(', ');
}
