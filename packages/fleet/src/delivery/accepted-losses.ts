/** Finds the losses of vital signs that administrators have accepted for the changes that a node is about to get. */
import { entrySeq, scopesIn, type ConfigEntry, type JournalState } from '@pact-journal/journal-state';
import { acceptedLossesIn, SIGN_NAMES_MAX } from '@pact-journal/journal-state/internal/signs';

/** A node that is further behind was off, and a boot reads no signs. */
const ENTRIES_MAX = 500;

interface Acceptance {
  readonly sequence: number;
  readonly names: readonly string[];
  readonly reaches: (nodeId: string) => boolean;
}

function acceptancesIn(journal: JournalState, entry: ConfigEntry): readonly Acceptance[] {
  const { change, message, rollout, scope, sequence } = entry;
  // The message of an undo can quote a node.
  const names = rollout?.step === 'undo' ? [] : acceptedLossesIn(message);
  if (names.length === 0) return [];
  const scopes = change === undefined ? scopesIn(scope) : journal.review.reach(change);
  const nodes = new Set(scopes.flatMap((each) => (each !== 'Global' && 'Node' in each ? each.Node : [])));
  const vclusters = new Set(
    scopes.flatMap((each) => (each !== 'Global' && 'VCluster' in each ? each.VCluster : [])),
  );
  const isGlobal = scopes.includes('Global');
  const reaches = (nodeId: string): boolean =>
    isGlobal || nodes.has(nodeId) || vclusters.has(journal.assignment(nodeId) ?? '');
  return [{ sequence, names, reaches }];
}

export class AcceptedLosses {
  /** Of the recent entries. Each entry is read once. */
  #recent: readonly Acceptance[] = [];
  #read: { readonly journal: JournalState; readonly count: number } | undefined;

  /** `applied`: the newest entry that the node has, or -1. Returns undefined for none. */
  of(journal: JournalState, nodeId: string, applied: number): readonly string[] | undefined {
    const { check, shared = [] } = journal.rollouts.dutyOf(nodeId);
    // A node that has passed can be watched for days. What its rollout has accepted must not cover the changes of those days.
    const start = check?.phase === 'watch' ? undefined : (check?.rollout ?? journal.rollouts.of(nodeId))?.id;
    const names = [
      ...shared.flatMap(({ id }) => acceptedLossesIn(journal.entry(id)?.message)),
      ...(start === undefined ? [] : acceptedLossesIn(journal.entry(entrySeq(start))?.message)),
      ...(applied < 0 ? [] : this.#update(journal)).flatMap((each) =>
        each.sequence > applied && each.reaches(nodeId) ? each.names : [],
      ),
    ];
    return names.length === 0 ? undefined : [...new Set(names)].slice(0, 2 * SIGN_NAMES_MAX);
  }

  #update(journal: JournalState): readonly Acceptance[] {
    const count = journal.entryCount;
    const known = this.#read?.journal === journal ? this.#read.count : 0;
    if (known === count) return this.#recent;
    const first = Math.max(0, count - ENTRIES_MAX);
    const from_sequence = entrySeq(Math.max(known, first));
    this.#recent = [
      ...this.#recent.filter(({ sequence }) => sequence >= first && sequence < known),
      ...[...journal.entries({ from_sequence, entry_types: ['Commit', 'Rollback'] })].flatMap((entry) =>
        acceptancesIn(journal, entry),
      ),
    ];
    this.#read = { journal, count };
    return this.#recent;
  }
}
