/** Paths in which compute nodes ignore drift. The command `pact blacklist` changes them with an entry per pattern. */
import type { ConfigEntry, EntrySeq, JournalView, VClusterId } from '@pact-journal/journal-state';

/** The patterns of an agent that has received no update. */
const DEFAULT_PATTERNS = ['/tmp/**', '/var/log/**', '/proc/**', '/sys/**', '/dev/**', '/run/user/**'];

const COMMAND = /^blacklist:(add|remove):(.+)$/su;

interface Change {
  readonly sequence: EntrySeq;
  readonly patterns: readonly string[];
}

/** What the entries of a virtual cluster before `to` have set. */
interface Scanned {
  to: number;
  readonly changes: Change[];
  lastPolicy?: ConfigEntry;
  lastBlacklist?: ConfigEntry;
}

/** A member that replaces its state gets a new view. */
const scannedByView = new WeakMap<JournalView, Map<VClusterId, Scanned>>();

/** Returns the virtual cluster whose patterns the entry changes, or undefined. */
export function blacklistedVCluster(entry: ConfigEntry): VClusterId | undefined {
  const { entry_type, scope, policy_ref } = entry;
  const isCommand = entry_type === 'Commit' && COMMAND.test(policy_ref ?? '');
  return isCommand && typeof scope === 'object' && 'VCluster' in scope ? scope.VCluster : undefined;
}

/** Returns all patterns of a virtual cluster right after an entry. */
export function blacklistAt(vcluster: VClusterId, sequence: EntrySeq, view: JournalView): readonly string[] {
  return (
    scan(vcluster, view, Infinity).changes.findLast((change) => change.sequence <= sequence)?.patterns ??
    DEFAULT_PATTERNS
  );
}

/** Returns the newest entries of the policy and the blacklist, in order. Returns undefined after `countMax` unread entries: call it again. */
export function newestRules(
  vcluster: VClusterId,
  view: JournalView,
  countMax: number,
): readonly ConfigEntry[] | undefined {
  const { to, lastPolicy, lastBlacklist } = scan(vcluster, view, countMax);
  if (to < view.entryCount) return undefined;
  return [lastPolicy, lastBlacklist]
    .filter((entry) => entry !== undefined)
    .sort((one, other) => one.sequence - other.sequence);
}

function scan(vcluster: VClusterId, view: JournalView, countMax: number): Scanned {
  const byVCluster = scannedByView.get(view) ?? new Map<VClusterId, Scanned>();
  scannedByView.set(view, byVCluster);
  const known = byVCluster.get(vcluster) ?? { to: 0, changes: [] };
  const { changes } = known;
  const filter = { scope: { VCluster: vcluster }, from_sequence: known.to as EntrySeq };
  let count = 0;
  for (const entry of view.entries(filter)) {
    // Names without entries need no memory.
    byVCluster.set(vcluster, known);
    if (count++ === countMax) return known;
    known.to = entry.sequence + 1;
    const { entry_type, rollout, scope } = entry;
    if (entry_type === 'PolicyUpdate' && rollout === undefined && scope !== 'Global' && 'VCluster' in scope)
      known.lastPolicy = entry;
    if (blacklistedVCluster(entry) === undefined) continue;
    known.lastBlacklist = entry;
    const [, action, pattern = ''] = COMMAND.exec(entry.policy_ref ?? '') ?? [];
    const others = (changes.at(-1)?.patterns ?? DEFAULT_PATTERNS).filter((each) => each !== pattern);
    changes.push({ sequence: entry.sequence, patterns: action === 'add' ? [...others, pattern] : others });
  }
  known.to = view.entryCount;
  return known;
}
