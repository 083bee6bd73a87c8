/** The faults. Each one begins, lasts for a while, and is repaired. */
import type { Cluster } from './cluster.ts';
import { damageFiles, type Damage } from './damage.ts';
import { pick, type Random } from './random.ts';

export interface Scene {
  readonly cluster: Cluster;
  readonly victim: number;
  readonly random: Random;
  /** Resolves when the fault has lasted long enough. */
  readonly last: () => Promise<void>;
}

type Fault = (scene: Scene) => Promise<void>;

const othersOf = (cluster: Cluster, victim: number): number[] => cluster.ids.filter((id) => id !== victim);

export function isolate(cluster: Cluster, victim: number, from = othersOf(cluster, victim)): void {
  for (const other of from) {
    cluster.network.cut(victim, other);
    cluster.network.cut(other, victim);
  }
}

const restart =
  (signal: 'SIGKILL' | 'SIGTERM'): Fault =>
  async ({ cluster, victim, last }) => {
    await cluster.end(victim, signal);
    await last();
    cluster.start(victim);
  };

const partition =
  (cut: (cluster: Cluster, victim: number) => void): Fault =>
  async ({ cluster, victim, random, last }) => {
    cut(cluster, victim);
    await last();
    cluster.network.heal(random() < 0.5 ? 'late' : 'lost');
  };

/**
 * Damages files of the running leader, and sometimes of the third member, while a follower is behind or empty. The
 * follower must catch up, and the damaged members must start again.
 */
const damage =
  (kind: Damage): Fault =>
  async ({ cluster, random, last }) => {
    await cluster.whole();
    const leader = await cluster.leader();
    const [needy = 0, third = 0] = othersOf(cluster, leader);
    await cluster.end(needy, 'SIGKILL');
    if (random() < 0.5) cluster.empty(needy);
    await last();
    const damaged = pick(random, [[leader], [leader], [leader, third]]);
    for (const id of damaged) damageFiles(cluster.dataOf(id), kind, random);
    cluster.start(needy);
    await cluster.whole();
    for (const id of damaged) {
      await cluster.end(id, 'SIGTERM');
      cluster.start(id);
      await cluster.whole();
    }
  };

export const FAULTS = {
  kill: restart('SIGKILL'),
  stop: restart('SIGTERM'),
  'kill all': async ({ cluster }) => {
    await Promise.all(cluster.ids.map((id) => cluster.end(id, 'SIGKILL')));
    for (const id of cluster.ids) cluster.start(id);
    await cluster.whole();
  },
  pause: async ({ cluster, victim, last }) => {
    cluster.signal(victim, 'SIGSTOP');
    await last();
    cluster.signal(victim, 'SIGCONT');
  },
  isolate: partition(isolate),
  'cut one link': partition((cluster, victim) =>
    isolate(cluster, victim, othersOf(cluster, victim).slice(-1)),
  ),
  'cut one way': partition((cluster, victim) => {
    for (const other of othersOf(cluster, victim)) cluster.network.cut(other, victim);
  }),
  // The group is whole before and after, so a majority never lacks its data.
  empty: async ({ cluster, victim, last }) => {
    await cluster.whole();
    await cluster.end(victim, 'SIGKILL');
    cluster.empty(victim);
    await last();
    cluster.start(victim);
    await cluster.whole();
  },
  'damage files': damage('damage'),
  'delete files': damage('delete'),
  replace: async ({ cluster, victim, random }) => {
    await cluster.whole();
    const added = Math.max(...cluster.ids) + 1;
    await cluster.add([added]);
    await cluster.until(`member ${added} to vote`, async () => {
      const leader = cluster.client(await cluster.leader());
      const { members, voters } = await leader.view();
      if (!members.includes(added)) await leader.add?.(added, cluster.network.hostOf(added));
      else if (!voters.includes(added)) await leader.promote(added);
      return voters.includes(added);
    });
    if (random() < 0.5)
      await cluster.until(`member ${victim} to leave`, async () => {
        await cluster.client(victim).leave?.();
        return true;
      });
    await cluster.retire(victim);
    await cluster.until(`the removal of member ${victim}`, async () => {
      const leader = cluster.client(await cluster.leader());
      if ((await leader.view()).members.includes(victim)) await leader.remove(victim);
      return true;
    });
    await cluster.whole();
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** Faults that start no process are fast, so they are more frequent. */
const FREQUENT: readonly FaultName[] = ['pause', 'isolate', 'kill', 'pause', 'isolate', 'cut one way'];

/** Returns faults in rounds of a random order. The first round has each kind once. */
export function planFaults(random: Random, count: number): readonly FaultName[] {
  const kinds = Object.keys(FAULTS) as FaultName[];
  const plan: FaultName[] = [];
  while (plan.length < count) {
    const round = plan.length === 0 ? [...kinds] : [...kinds, ...FREQUENT, ...FREQUENT];
    while (round.length > 0) plan.push(...round.splice(Math.floor(random() * round.length), 1));
  }
  return plan.slice(0, count);
}
