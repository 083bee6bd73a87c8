/** Planned handovers, while every member writes. No write may fail. */
import type { Cluster } from './cluster.ts';

export const HANDOVERS = 50;
const WRITERS_PER_MEMBER = 2;

/** Each writer counts its own register up with compare-and-set, so a lost or a repeated write is refused. */
export async function writeDuringHandovers(
  cluster: Cluster,
): Promise<{ writes: number; failures: readonly string[] }> {
  const failures: string[] = [];
  const counts = new Map<string, number>();
  let isOver = false;
  const write = async (member: number, key: string): Promise<void> => {
    const client = cluster.client(member);
    for (let value = 0; !isOver; value += 1) {
      if (!(await client.write(key, value + 1, { value })))
        throw new Error(`the write ${value + 1} was refused`);
      counts.set(key, value + 1);
    }
  };
  const writers = cluster.ids.flatMap((member) =>
    Array.from({ length: WRITERS_PER_MEMBER }, (_, at) =>
      write(member, `handovers/${member}/${at}`).catch((error: unknown) =>
        failures.push(`member ${member}: ${String(error)}`),
      ),
    ),
  );
  try {
    for (let round = 0; round < HANDOVERS && failures.length === 0; round += 1) {
      const before = new Map(counts);
      const hasProgress = (): boolean =>
        counts.size === writers.length && [...counts].every(([key, count]) => count > (before.get(key) ?? 0));
      await cluster.until('a write of each writer', () => hasProgress() || failures.length > 0);
      await cluster.until('a handover', async () => {
        await cluster.client(await cluster.leader()).handOver?.();
        return true;
      });
    }
  } finally {
    isOver = true;
  }
  await Promise.all(writers);
  return { writes: [...counts.values()].reduce((sum, count) => sum + count, 0), failures };
}
