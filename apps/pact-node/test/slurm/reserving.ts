/** A cluster whose nodes an observer has reserved for a proof. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { ACCOUNT, Cluster, type ClusterNode } from './cluster.ts';
import { observe, orderFor, ROLLOUT } from './observing.ts';

export const OWN = `pact-test-${String(ROLLOUT)}`;

/** The canary is n1, which has two cores by default. */
export class ReservedCluster extends Cluster {
  /** The reasons that the hook has given for its waits. */
  readonly waits: string[] = [];

  constructor(canary: Partial<ClusterNode> = {}, ...others: readonly (string | ClusterNode)[]) {
    super([{ name: 'n1', cpus: 2, ...canary }, ...others]);
    const names = this.nodes.map(({ name }) => name);
    this.reservations.add(OWN, names.join(), { users: ACCOUNT, flags: ['IGNORE_JOBS', 'OVERLAP'] });
  }

  /** The test jobs for a node, without witnesses and without the held one of the check `submit`. */
  get testJobs(): Cluster['submitted'] {
    return this.submitted.filter((job) => !job.options.includes('--hold') && !this.witnesses.includes(job));
  }

  /** The jobs that are meant to run across the change. */
  get witnesses(): Cluster['submitted'] {
    return this.submitted.filter(({ options }) => options.includes('--job-name=pact-test-placeholder'));
  }

  prove(
    phase: 'before' | 'after' | 'revert',
    fields: Partial<ObserverOrder> = {},
  ): Promise<readonly string[]> {
    const order = orderFor(['n1'], { phase, reserves: true, ...fields });
    const onWait = (reason: string): void => void this.waits.push(reason);
    return observe(this, phase === 'before' ? phase : 'after', order.nodes, { order, onWait });
  }

  /** Proves the canary before and after `change`, and returns the later lines. */
  async proveAcross(change: () => unknown, fields: Partial<ObserverOrder> = {}): Promise<readonly string[]> {
    await this.prove('before', fields);
    change();
    return this.prove('after', fields);
  }
}
