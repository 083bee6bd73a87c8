/** Applies sites to the journal of `requests.ts`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { journal, open, pact } from '../intent/requests.ts';

export async function apply(text: string, flags = '', name = 's'): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'pact-outcome-'));
  writeFileSync(join(folder, 'site.toml'), `name = "${name}"\n${text}`);
  return pact(`apply ${folder} ${flags}`).finally(() => rmSync(folder, { recursive: true }));
}

/** Lets the oldest open rollout reach n1, and then ends it. Returns its ID. */
export async function finish(step: 'complete' | 'undo'): Promise<number> {
  const [id = -1] = open();
  await journal.step(id, 'wave', ['n1']);
  await journal.step(id, 'pass', ['n1']);
  await journal.step(id, step);
  return id;
}
