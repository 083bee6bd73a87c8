/**
 * Measures liferaft, the most popular Raft package on npm, as in its README: three nodes in one process, with a log in
 * memory and a custom transport that takes one `setImmediate` per message. It supports only one caller, because it
 * reads the next index from the log, so concurrent commands would overwrite each other.
 */
import { createRequire } from 'node:module';
import LifeRaft from 'liferaft';
import Log from 'liferaft/log.js';
import memdown from 'memdown';
import { runCallers, type CommitFigures } from '../commit/callers.ts';
import { waitFor } from '../commit/processes.ts';

const COMMIT_MS_MAX = 5_000;

const nodes = new Map<string, LifeRaft>();
let hasEnded = false;

class InProcess extends LifeRaft {
  override write(packet: unknown, reply: (error: Error | undefined, data?: unknown) => void): void {
    const target = nodes.get(this.address);
    setImmediate(() => {
      if (target === undefined) reply(new Error(`no node ${this.address}`));
      else target.emit('data', packet, (data) => setImmediate(reply, undefined, data));
    });
  }

  /** liferaft throws if a heartbeat is in progress while it ends. */
  override heartbeat(durationMs?: number): LifeRaft {
    return hasEnded ? this : super.heartbeat(durationMs);
  }
}

/** Measures one caller that waits for each of its commands to be committed. Rejects if liferaft does not work here. */
export async function measureLiferaft(
  seconds: number,
  entryBytes: number,
): Promise<CommitFigures & { readonly version: string }> {
  hasEnded = false;
  const addresses = ['a', 'b', 'c'];
  for (const address of addresses) {
    const options = {
      'election min': 200,
      'election max': 400,
      heartbeat: 50,
      Log,
      adapter: memdown,
      path: `bench-${address}`,
    };
    nodes.set(address, new InProcess(address, options));
  }
  for (const [address, node] of nodes) for (const other of addresses) if (other !== address) node.join(other);
  try {
    const leader = await waitFor('liferaft elects a leader', async () =>
      [...nodes.values()].find((node) => node.state === LifeRaft.LEADER),
    );
    const value = 'x'.repeat(entryBytes);
    let number = 0;
    const figures = await runCallers(1, seconds * 1000, [], () => commit(leader, (number += 1), value));
    return { version: installedVersion(), ...figures };
  } finally {
    hasEnded = true;
    for (const node of nodes.values()) node.end();
    nodes.clear();
  }
}

/** liferaft can report a commit twice, so each command has a number. */
function commit(leader: LifeRaft, number: number, value: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(reject, COMMIT_MS_MAX, new Error(`no commit within ${COMMIT_MS_MAX} ms`));
    const onCommit = (command: unknown): void => {
      if ((command as { readonly number?: number }).number !== number) return;
      clearTimeout(timer);
      leader.removeListener('commit', onCommit);
      resolve();
    };
    leader.on('commit', onCommit);
    leader.command({ number, value }).catch(reject);
  });
}

function installedVersion(): string {
  const { version } = createRequire(import.meta.url)('liferaft/package.json') as { readonly version: string };
  return version;
}
