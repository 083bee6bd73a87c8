/** One process with `@pact-journal/raft`, a member or a client. It runs the tasks that its parent sends. */
import { once } from 'node:events';
import type * as Library from '@pact-journal/raft';
import { runCallers } from '../commit/callers.ts';

const { library = '@pact-journal/raft', ...options } = JSON.parse(
  process.argv[2] ?? '',
) as Library.StartCoordinationOptions & { library?: string };
const { connectCoordination, Coordination, startCoordination } = (await import(library)) as typeof Library;
const shared = await ('id' in options ? startCoordination(options) : connectCoordination(options));
const map = shared.map<string>('bench');
const VALUE = 'x'.repeat(100);
const KEYS = 1_000;
let written = 0;
const write = (): Promise<boolean> => map.set(`key-${(written += 1) % KEYS}`, VALUE);

const tasks = {
  async status(): Promise<{ readonly isLeader: boolean; readonly term: number }> {
    await map.get('');
    const status = shared instanceof Coordination ? shared.member.node.status() : undefined;
    return { isLeader: status?.role === 'leader', term: status?.term ?? 0 };
  },
  async writes(callers: number, ms: number): Promise<number> {
    return (await runCallers(callers, ms, [], write)).commitsPerSecond;
  },
  async handovers(ms: number): Promise<number> {
    return (await runCallers(1, ms, [], () => shared.lock('bench').run(() => undefined))).commitsPerSecond;
  },
  async burst(count: number): Promise<{ readonly failed: number; readonly cpuMicros: number }> {
    const before = process.cpuUsage();
    const results = await Promise.allSettled(Array.from({ length: count }, (_, n) => map.set(`${n}`, 'x')));
    const { user, system } = process.cpuUsage(before);
    return {
      failed: results.filter(({ status }) => status === 'rejected').length,
      cpuMicros: (user + system) / count,
    };
  },
  /** Returns the heap in MiB after the calls. */
  async heapAfter(kind: 'writes' | 'locks', count: number): Promise<number> {
    const callers = 250;
    await Promise.all(
      Array.from({ length: callers }, async (_, caller) => {
        for (let n = 0; n < count / callers; n += 1)
          await (kind === 'writes' ? write() : shared.lock(`${caller}`).run(() => undefined));
      }),
    );
    if (shared instanceof Coordination) await shared.member.node.snapshot();
    globalThis.gc?.();
    return process.memoryUsage().heapUsed / 2 ** 20;
  },
  async lead(): Promise<void> {
    const leader = shared.leader('bench');
    leader.campaign();
    await once(leader, 'elected');
  },
};
export type WorkerTasks = typeof tasks;

process.on('disconnect', () => process.exit());
process.on('message', ([name, ...args]: [keyof WorkerTasks, ...never[]]) => {
  const task: (...all: never[]) => Promise<unknown> = tasks[name].bind(tasks);
  void task(...args).then((result) => process.send?.({ result }));
});
process.send?.({});
