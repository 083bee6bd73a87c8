import type { StateSummary } from '@pact-journal/journal-state';
import type { ClusterFacts } from '../facts.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';
import type { ServiceContext } from '../services/context.ts';

/** What the console reads besides the services. */
export interface ApiSources {
  readonly context: Pick<ServiceContext, 'access' | 'journal'>;
  readonly leaderClient: Pick<LeaderClient, 'ask'>;
  readonly facts: () => ClusterFacts;
  readonly fleet: Fleet;
  /** Returns the number of compute nodes per virtual cluster and state. */
  readonly summaries: () => readonly StateSummary[];
}
