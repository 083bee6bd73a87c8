/** The worker processes of a member that runs in this process. */
import { readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { vi } from 'vitest';

export const workerIds = (): number[] =>
  readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8')
    .split(' ')
    .filter((pid) => pid !== '' && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('worker-main'))
    .map(Number);

/** Makes a wave, and resolves when a worker has lowered its priority. Before that, the member can serve a wave itself. */
export async function startWorker(wave: () => Promise<unknown>): Promise<void> {
  await wave();
  await vi.waitUntil(() => workerIds().some((pid) => getPriority(pid) > getPriority()), 60_000);
}
