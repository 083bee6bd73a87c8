/** Faults of members, changes of the membership, and the passing of time. At most one member is down or lags. */
import { rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GRPC, RAFT } from '../../chaos/server.ts';
import { demand } from '../promises/ledger.ts';
import type { Entry } from '../promises/model.ts';
import { entriesOf, observe } from '../promises/observe.ts';
import { bytesOf, filesIn } from '../promises/secrecy.ts';
import type { Site } from '../site/site.ts';
import { itemAt, type Run, type Step } from './step.ts';

export const alarmsOf = async (site: Site): Promise<readonly string[]> =>
  (await site.must<{ alarms: unknown[] }>(['status']))[0]?.alarms.map((alarm) => JSON.stringify(alarm)) ?? [];

/** `heal`: ends the faults of the members. */
export async function heal({ site }: Run): Promise<'done' | 'skipped'> {
  const { cluster, machine } = site;
  await site.crash;
  const down = cluster.ids.filter((id) => !cluster.isRunning(id));
  const wasFull = machine.full.length > 0;
  if (down.length === 0 && !wasFull && site.lagging === undefined) return 'skipped';
  site.lagging = undefined;
  cluster.network.heal('late');
  site.fill([]);
  for (const id of down) cluster.start(id);
  await cluster.whole();
  if (wasFull)
    await cluster.until(
      'the end of diskFull',
      async () => !/diskFull|diskLow/u.test((await sleep(300, await alarmsOf(site))).join()),
    );
  return 'done';
}

export async function stopAll(site: Site, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
  site.https.close();
  await Promise.all(site.running.map((id) => site.cluster.end(id, signal)));
}

/** `stop MEMBER|all SIGKILL|SIGTERM`: one of three members stays down until `heal`. Otherwise they start again at once. */
export const stop: Step = async (run, [position, name]) => {
  const { site } = run;
  const signal = name === 'SIGTERM' ? name : 'SIGKILL';
  await heal(run);
  await (position === 'all' ? stopAll(site, signal) : site.cluster.end(site.memberAt(position), signal));
  if (site.running.length < 2) await heal(run);
  await observe(run, site.witness);
  return 'done';
};

/** `crash MEMBER MS`: kills the member this long after the next step has begun, and starts it again. */
export const crash: Step = async (run, [position, ms]) => {
  const { site } = run;
  await heal(run);
  const id = site.memberAt(position);
  site.crash = sleep(Number(ms)).then(async () => {
    await site.cluster.end(id, 'SIGKILL');
    site.cluster.start(id);
    await site.cluster.whole();
  });
  // The end of the next step reports the error.
  site.crash.catch(() => undefined);
  return 'done';
};

/** `lag FOLLOWER`: until `heal`, this follower is behind at the start of each step. */
export const lag: Step = async (run, [position]) => {
  const { site } = run;
  await heal(run);
  if (site.running.length < 3) return 'skipped';
  const leader = await site.cluster.leader();
  site.lagging = itemAt(
    site.running.filter((id) => id !== leader),
    position,
  );
  return 'done';
};

/**
 * Holds back the messages to the lagging member, and keeps the disks full, until `work` seems to wait for them. That member
 * catches up after each step that has called it.
 */
export async function underFaults<Result>(site: Site, work: () => Promise<Result>): Promise<Result> {
  const { cluster, lagging, machine } = site;
  const deliver = (): void => cluster.network.heal('late');
  const calls: NodeJS.Timeout[] = [];
  const timers = [setTimeout(deliver, 5000)];
  if (machine.full.length > 0) timers.push(setTimeout(() => site.fill([]), 3000));
  site.onLaggingCall = () => calls.push(setTimeout(deliver, 500));
  for (const id of site.running)
    if (lagging !== undefined && id !== lagging) cluster.network.cut(id, lagging);
  const result = await work().finally(() => [...timers, ...calls].forEach(clearTimeout));
  if (lagging === undefined || calls.length === 0) return result;
  deliver();
  await cluster.until(`member ${lagging} to catch up`, async () =>
    Boolean(await cluster.client(lagging).read('unused', false)),
  );
  return result;
}

/** `fill-disk MEMBER|all`: until `heal`, or until a step waits for space. */
export const fillDisk: Step = async (run, [position]) => {
  const { site } = run;
  await heal(run);
  site.fill(position === 'all' ? site.running : [site.memberAt(position)]);
  await site.cluster.until('an alarm about the disk', async () =>
    /diskFull|diskLow/u.test((await sleep(300, await alarmsOf(site))).join()),
  );
  return 'done';
};

export function flipped(good: Buffer): Buffer {
  const bad = Buffer.from(good);
  bad.writeUInt8(bad.readUInt8(bad.length >> 1) ^ 1, bad.length >> 1);
  return bad;
}

export async function checkVerify(
  { ledger, site }: Run,
  directory: string,
  isDamaged: boolean,
): Promise<void> {
  const { code, output } = await site.ask(['verify', directory]);
  demand(
    code === (isDamaged ? 5 : 0),
    `verify ${isDamaged ? 'misses damage' : 'rejects sound data'}: ${output}`,
  );
  ledger.count(isDamaged ? 'verifications of damage' : 'verifications of sound data');
}

/** `damage-member MEMBER FILE repair|reinstall`: damages a chunk of a stopped member, and follows a runbook. */
export const damageMember: Step = async (run, [position, file, remedy]) => {
  const { site } = run;
  const { cluster } = site;
  await heal(run);
  const id = site.memberAt(position);
  const directory = cluster.dataOf(id);
  await site.ask(['snapshot'], id);
  await cluster.end(id, 'SIGTERM');
  await checkVerify(run, directory, false);
  const files = filesIn(`${directory}/raft/snapshots`);
  const manifests = files
    .filter((path) => path.endsWith('.json'))
    .map(bytesOf)
    .join();
  const path =
    itemAt(
      files.filter((each) => each.includes('/chunks/') && manifests.includes(basename(each).slice(0, 64))),
      file,
    ) ?? '';
  const good = bytesOf(path);
  if (good !== undefined) {
    writeFileSync(path, flipped(good));
    await checkVerify(run, directory, true);
    const peers = site.running.map((peer) => `--peer=${peer}=${cluster.network.hostOf(peer)}:${RAFT.own}`);
    if (peers.length < 2) writeFileSync(path, good);
    else if (
      remedy === 'reinstall' ||
      (await site.run(['wal', 'repair', directory, `--config=${site.configure(id)}`, ...peers])).code !== 0
    )
      cluster.empty(id);
    else
      for (const [, spare = ''] of (await site.ask(['verify', directory])).stdout.matchAll(
        /and delete ([^"]+)"/gu,
      ))
        rmSync(spare);
  }
  await heal(run);
  await cluster.until(
    'the end of dataLost',
    async () => !/dataLost|LostData/u.test((await sleep(100, await alarmsOf(site))).join()),
  );
  await observe(run, id);
  return 'done';
};

/** `replace MEMBER at-once|stepwise`: a new member takes its place. */
export const replace: Step = async (run, [position, way]) => {
  const { site } = run;
  const { cluster } = site;
  await heal(run);
  const [old, added] = [site.memberAt(position), Math.max(...cluster.ids) + 1];
  await site.certify(added);
  const host = cluster.network.hostOf(added);
  if (way === 'stepwise')
    await site.ask([
      'member',
      'add-learner',
      String(added),
      `--raft=${host}:${RAFT.proxy}`,
      `--grpc=${host}:${GRPC.proxy}`,
    ]);
  await cluster.add([added]);
  const view = () => cluster.client(added).view();
  await cluster.until(`member ${added} to join`, async () => (await view()).members.includes(added));
  await cluster.until(`member ${added} to replace member ${old}`, async () => {
    const { members, voters } = await view();
    if (!members.includes(old)) return true;
    const next = voters.includes(added)
      ? ['remove', old]
      : way === 'stepwise'
        ? ['promote', added, '--wait=1m']
        : ['replace', old, added, '--wait=1m'];
    await site.run(['member', ...next.map(String)], 'ann', added);
    return sleep(100, false);
  });
  await cluster.retire(old);
  await cluster.whole();
  await observe(run, added);
  return 'done';
};

/** `upgrade MEMBER`: restarts it with the present version, which all members use from their next start on. */
export const upgrade: Step = async (run, [position = '']) => {
  run.site.program.bundle = run.site.programs.server;
  await stop(run, [position, 'SIGTERM']);
  await heal(run);
  return 'done';
};

/** `pass MINUTES`: the machines sleep that long. Each TTL that is over must then end. */
export const pass: Step = async (run, [minutes]) => {
  const { ledger, site } = run;
  await heal(run);
  // The certificates last ten years.
  if (site.sleptMs > 8 * 365 * 86_400_000 && Number(minutes) > 1000) return 'skipped';
  // All members must read the file before the time comes, or their clocks would differ.
  site.machine.sleeps.push({ atMs: Date.now() + 300, ms: Number(minutes) * 60_000 });
  site.saveMachine();
  await site.cluster.until('the end of the TTLs', async () => {
    await sleep(400);
    const { entries } = ledger.model;
    const all = [...entries, ...(await entriesOf(run, site.witness, entries.length))];
    // The TTL of a rollout counts from its start.
    const isOver = ({ entry_type, rollout, timestamp, ttl_seconds }: Entry): boolean =>
      (entry_type === 'Commit' || (entry_type === 'PolicyUpdate' && rollout?.step === 'start')) &&
      Date.parse(all[rollout?.id ?? -1]?.timestamp ?? timestamp) + (ttl_seconds ?? Infinity) * 1000 <
        Date.now() + site.sleptMs;
    const ended = all.map(({ expires, rollout }) =>
      rollout?.step === 'undo' || rollout?.step === 'complete' ? rollout.id : expires,
    );
    return all.filter(isOver).every(({ sequence }) => ended.includes(sequence));
  });
  await observe(run);
  return 'done';
};
