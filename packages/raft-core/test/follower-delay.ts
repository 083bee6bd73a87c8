/** Lets the followers and learners in this process apply each commit late. Another process loads this with `--import`. */
import { NodeLoop } from '../src/runtime/node-loop.ts';
import type { ApplyRequest } from '../src/runtime/storage/apply-worker.ts';

export const followerDelay = { ms: Number(process.env['PACT_TEST_FOLLOWER_DELAY_MS'] ?? 0) };

function delayCommits(loop: NodeLoop<unknown>): void {
  const worker = loop.applyWorker;
  const [enqueue, untilIdle] = [worker.enqueue.bind(worker), worker.untilIdle.bind(worker)];
  const late: ApplyRequest[] = [];
  const release = (count: number): void => {
    late.splice(0, count).forEach(enqueue);
    loop.wake();
  };
  worker.enqueue = (request) => {
    // Without a leader, the member applies its own log after a start.
    const { id, leader } = loop.core.basicStatus();
    const isOnTime = followerDelay.ms === 0 || leader === id || leader === 0;
    if (isOnTime && late.length === 0) return enqueue(request);
    late.push(request);
    setTimeout(() => release(late.indexOf(request) + 1), isOnTime ? 0 : followerDelay.ms).unref();
  };
  // A snapshot must not overtake the entries.
  worker.untilIdle = () => {
    release(late.length);
    return untilIdle();
  };
}

const delayed = new WeakSet();
const wake = Reflect.get(NodeLoop.prototype, 'wake');
NodeLoop.prototype.wake = function (this: NodeLoop<unknown>) {
  if (!delayed.has(this)) delayCommits(this);
  delayed.add(this);
  wake.call(this);
};
