/** A drained node runs no job. Inside a reservation, its drain can be lifted for a test without admitting users. */
import type { SlurmClient } from '../client.ts';
import { drainNode, isClosed, isSilent, listNodes, type SlurmNode } from '../nodes.ts';

export class LiftedDrains {
  readonly #slurm: SlurmClient;
  /** The reasons, by the names of their nodes. */
  readonly #lifted = new Map<string, string>();

  constructor(slurm: SlurmClient) {
    this.#slurm = slurm;
  }

  /** Slurm does not report a failed epilog on a drained node, so the drain must stay lifted until the test jobs have ended. */
  async lift({ name, reason }: SlurmNode): Promise<void> {
    this.#lifted.set(name, reason);
    const slurm = this.#slurm;
    await slurm.ask(['scontrol', 'update', `NodeName=${name}`, 'State=UNDRAIN']);
    // The node counts as not responding until it has registered again.
    await slurm.poll(
      slurm.settings.stepSeconds,
      () => listNodes(slurm, [name]),
      (nodes) => !nodes.some(isSilent),
    );
  }

  /** Drains one node again, or else all. A node that has got another reason meanwhile keeps it. This also works after an abort. */
  async restore(only?: string): Promise<void> {
    const slurm = this.#slurm.detached;
    for (const [name, reason] of this.#lifted) {
      if ((only ?? name) !== name) continue;
      await slurm.retry(slurm.settings.stepSeconds, async () => {
        const nodes = await listNodes(slurm, [name]);
        if (!nodes.some(({ state }) => isClosed(state))) await drainNode(slurm, name, reason);
      });
      this.#lifted.delete(name);
    }
  }
}
