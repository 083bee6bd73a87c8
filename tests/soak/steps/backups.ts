/** Every restore point restores, `verify` reports damage exactly if there is some, and a restore says what it takes back. */
import { cpSync, existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GRPC, METRICS_PORT, RAFT } from '../../chaos/server.ts';
import { markersIn, NODES } from '../names.ts';
import { demand, type Ledger } from '../promises/ledger.ts';
import { observe } from '../promises/observe.ts';
import { bytesOf, filesIn } from '../promises/secrecy.ts';
import { rowsOf } from '../site/site.ts';
import { checkVerify, flipped, heal, stopAll } from './members.ts';
import { itemAt, type Run, type Step } from './step.ts';
import { RunningNodes } from './running-nodes.ts';

interface Restored {
  readonly entries: number;
  readonly head_hash: string;
  readonly warnings?: readonly string[];
}

/** Restores into a directory. The result must have at least `length` entries, and the hash that the run has seen. */
async function restoreInto(
  { ledger, site }: Run,
  directory: string,
  args: readonly string[],
  length: number,
): Promise<Restored> {
  rmSync(directory, { recursive: true, force: true });
  const result = await site.ask(['restore', `--data-dir=${directory}`, ...args]);
  const [restored] = rowsOf<Restored>(result);
  demand(result.code === 0 && restored !== undefined, `a restore point does not restore: ${result.output}`);
  const hash = ledger.model.entries[restored.entries - 1]?.hash ?? restored.head_hash;
  demand(
    restored.entries >= length && restored.head_hash === hash,
    `a restore has other entries: expected ${length}, ${result.stdout}`,
  );
  ledger.count('restores');
  return restored;
}

/** Returns the lengths of the log at the restore points. */
async function pointsOf({ site }: Run, store: string): Promise<readonly number[]> {
  const [list] = await site.must<{ snapshots: { entries: number }[] }>(['backup', 'list', store]);
  return [...new Set(list?.snapshots.map(({ entries }) => entries))].filter((length) => length > 0);
}

export async function checkAllPoints(run: Run, store: string): Promise<void> {
  await checkVerify(run, store, false);
  for (const length of await pointsOf(run, store))
    await restoreInto(
      run,
      run.site.path('trial'),
      [`--from=${store}`, '--only-needed', `--to-sequence=${length - 1}`],
      length,
    );
}

/** `backup`: creates a restore point, and restores it. */
export const backup: Step = async (run) => {
  const { ledger, site } = run;
  if (site.store === undefined) return 'skipped';
  if ((await site.run(['backup', 'create'], 'ann')).code !== 0) return 'unknown';
  await restoreInto(run, site.path('trial'), [`--from=${site.store}`, '--only-needed'], ledger.length);
  return 'done';
};

export async function createPoint({ site }: Run): Promise<void> {
  await site.cluster.until('a restore point', async () => {
    const { code, output } = await site.run(['backup', 'create']);
    if (code !== 0) throw new Error(await sleep(300, output));
    return true;
  });
}

/** `damage-backup FOLDER FILE|all flip|delete`: damages objects, until the leader or `repair-backup` repairs them. */
export const damageBackup: Step = async (run, [folder = '', file, way]) => {
  const { ledger, site } = run;
  if (site.store === undefined) return 'skipped';
  const points = filesIn(`${site.store}/snapshots`).slice(-2).map(bytesOf).join();
  const objects = filesIn(`${site.store}/${folder}`).filter((path) =>
    folder === 'chunks' ? points.includes(basename(path)) : /\/\d[^/]*\.(?:json|zst)$/u.test(path),
  );
  const hit = objects.filter(
    (path) => (file === 'all' || path === itemAt(objects, file)) && !ledger.damage.has(path),
  );
  if (hit.length === 0) return 'skipped';
  for (const path of hit) {
    const good = bytesOf(path);
    if (good === undefined) continue;
    const bad = way === 'delete' && folder === 'chunks' ? undefined : flipped(good);
    ledger.damage.set(path, { good, bad });
    if (bad === undefined) rmSync(path);
    else writeFileSync(path, bad);
  }
  const { code, output } = await site.ask(['backup', 'verify', site.store]);
  const missed = hit.find((path) => isStill(path, ledger.damage.get(path)?.bad));
  demand(code === 5 || missed === undefined, `verify misses damage: ${missed ?? ''}: ${output}`);
  ledger.count('verifications of damage');
  return 'done';
};

const isStill = (path: string, bad: Buffer | undefined): boolean =>
  bad === undefined ? !existsSync(path) : bytesOf(path)?.equals(bad) === true;

/** The runbook for damage: takes the objects from a second copy of the backup. */
export function putBack({ damage }: Ledger): void {
  for (const [path, { good, bad }] of damage) if (isStill(path, bad)) writeFileSync(path, good);
  damage.clear();
}

/** `repair-backup [COUNT]`: repairs the backup, prunes it to this many restore points, and verifies it. */
export const repairBackup: Step = async (run, [count]) => {
  const { ledger, site } = run;
  if (site.store === undefined || filesIn(`${site.store}/snapshots`).length === 0) return 'skipped';
  putBack(ledger);
  if (count !== undefined)
    await site.must(['backup', 'prune', site.store, `--keep-count=${count}`, '--keep-age=0s']);
  await checkVerify(run, site.store, false);
  return count === undefined ? 'checked' : 'done';
};

/** Takes the ledger back. The warnings of the restore must name each protective decision that it loses. */
function checkWarnings(ledger: Ledger, { entries: length, warnings = [] }: Restored): void {
  const lost = ledger.model.entries
    .slice(length)
    .map(({ message }) => message)
    .join('\n');
  const kept = JSON.stringify(ledger.model.entries.slice(0, length));
  const erased = [...ledger.contents].flatMap(([hash, text]) =>
    markersIn(text).some((each) => ledger.erased.has(each)) && kept.includes(hash) ? hash : [],
  );
  const expected = [...erased, ...ledger.revoked.keys()].filter((name) => lost.includes(name));
  if (ledger.keys.size > 0 && /encrypt/u.test(lost)) expected.push('secret encrypt');
  const newest = ledger.model;
  ledger.takeBack(length);
  const wasProtected = (node: string): boolean =>
    newest.scopesOf(node).at(-2) === ledger.model.scopesOf(node).at(-2) &&
    newest.policyOf(node).two_person_approval === true;
  if (NODES.some((node) => wasProtected(node) && ledger.model.policyOf(node).two_person_approval !== true))
    expected.push('two_person_approval=true');
  for (const name of expected) {
    demand(
      warnings.join().includes(name),
      `a restore does not say what it takes back: ${name}: ${warnings.join('\n')}`,
    );
    ledger.count('warnings of restores');
  }
}

/** Copies what the restored cluster has archived. Later objects belong to the history that the restore has taken back. */
async function copyArchive({ site }: Run, from: string, to: string): Promise<void> {
  const oldest = await site.ask(['op', 'list', '--from=0', '--limit=1']);
  const end =
    rowsOf<{ audit_sequence: number }>(oldest)[0]?.audit_sequence ??
    (oldest.output.includes('archived') ? Infinity : 0);
  for (const path of filesIn(`${from}/archive`))
    if (parseInt(basename(path)) < end) cpSync(path, `${to}/archive/${basename(path)}`, { force: false });
}

/** Replaces all members by restored ones. `length`: keeps this many entries, and ignores the restore points. */
async function replaceCluster(run: Run, source: string | undefined, length?: number): Promise<void> {
  const { ledger, site } = run;
  const { cluster, store = '' } = site;
  await createPoint(run);
  await cluster.whole();
  const { witness } = site;
  await stopAll(site);
  const point = length ?? itemAt((await pointsOf(run, store)).toReversed(), source);
  const from = source === 'directory' ? site.path(`lost-${run.line}`) : store;
  if (source === 'directory') renameSync(cluster.dataOf(witness), from);
  const at = (id: number, port: number): string => `${cluster.network.hostOf(id)}:${port}`;
  const members = cluster.ids.map(
    (id) => `--member=${id}=${at(id, RAFT.proxy)},${at(id, GRPC.proxy)},${at(id, METRICS_PORT)}`,
  );
  // The ledger follows the entries of users, and a restore would append its own.
  const target = point === undefined ? [] : [`--to-sequence=${point - 1}`, '--exact'];
  const args = [`--from=${from}`, ...members, ...target];
  for (const id of cluster.ids) {
    const restored = await restoreInto(
      run,
      cluster.dataOf(id),
      [...args, `--config=${site.configure(id)}`],
      point ?? ledger.length,
    );
    if (point !== undefined && id === witness) checkWarnings(ledger, restored);
  }
  const fresh = site.newStore();
  if (ledger.keys.size > 0) ledger.plainInBackup.clear();
  else for (const marker of ledger.secrets) ledger.plainInBackup.add(marker);
  await heal(run);
  if (source !== 'directory')
    for (const name of readdirSync(site.folder))
      if (name.endsWith('.key')) await site.ask(['secret', 'add-key', site.path(name)]);
  await createPoint(run);
  await copyArchive(run, store, fresh);
  await observe(run, witness);
}

/**
 * `restore newest|directory|POINT`: all members are lost, and the site continues with a restored cluster and a new store.
 * Two nodes keep running. Then a second restore loses a commit that they have, and another commit gets its number.
 */
export const restore: Step = async (run, [source]) => {
  const { ledger, site } = run;
  // The last release cannot always read what the present command line restores.
  if (site.store === undefined || site.program.bundle !== site.programs.server) return 'skipped';
  await heal(run);
  putBack(ledger);
  await observe(run);
  const nodes = new RunningNodes(run);
  try {
    await nodes.expectCurrent();
    await nodes.whilePaused(() => replaceCluster(run, source));
    const lost = await nodes.commit('lost');
    await nodes.expectCurrent();
    if (lost === undefined) return 'done';
    await nodes.whilePaused(async () => {
      await replaceCluster(run, undefined, lost);
      if ((await nodes.commit('repeated')) === lost) ledger.count('reused entry numbers');
    });
  } finally {
    await nodes.stop();
  }
  await observe(run);
  return 'done';
};
