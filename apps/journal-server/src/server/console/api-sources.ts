import type { StateSummary } from '@pact-journal/journal-state';
import type { Fleet } from '@pact-journal/fleet/internal/server';
import type { ServerMember } from '../member.ts';

/** What the console reads besides the services. */
export interface ApiSources extends ServerMember {
  readonly fleet: Fleet;
  /** Returns the number of compute nodes per virtual cluster and state. */
  readonly summaries: () => readonly StateSummary[];
}
