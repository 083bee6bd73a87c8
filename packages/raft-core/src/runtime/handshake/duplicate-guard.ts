/**
 * Stops a group that was founded by mistake while the real one was out of reach.
 *
 * A founder with an empty disk and an outdated bootstrap list cannot tell its start from the very first one, so it founds
 * a second group. That group is a duplicate if all of this is true:
 *
 * - It was founded without a backup. A restore is deliberate, so the leftovers of the previous group never stop it.
 * - The other group is older. This makes the rule asymmetric: of two groups that claim each other's members, one continues.
 * - A quorum of the other group lists this node as a voter. A single stale member proves nothing.
 *
 * The verdict is final. The node stores it in its snapshots, and the other members of the duplicate adopt it.
 */
import { NO_INDEX, nextTerm } from '../../core/ids.ts';
import type { RawNode } from '../../core/rawnode.ts';
import type { NodeId } from '../../core/types.ts';
import type { MemberDirectory } from '../membership/member-directory.ts';
import type { ResolvedNodeOptions } from '../options.ts';
import type { Snapshotter } from '../storage/snapshotter.ts';
import { foundingOf, UNNAMED_GROUP } from './hello.ts';
import type { Hello } from './hello.ts';

interface Node {
  readonly options: ResolvedNodeOptions<unknown>;
  readonly core: RawNode;
  readonly directory: MemberDirectory;
  readonly snapshotter: Snapshotter;
  readonly groupId: string;
  readonly running: boolean;
}

interface Report {
  readonly hello: Hello;
  /** When the sender's group was founded, on this node's monotonic clock. */
  readonly foundedAt: number;
  hasLeader: boolean;
}

export class DuplicateGuard {
  readonly #loop: Node;
  readonly #reports = new Map<NodeId, Report>();
  #duplicateOf: readonly NodeId[];
  /** Set if this process has founded its group. The age is then exact, even if the time of day is wrong. */
  #foundedAt: number | undefined;
  #isSaving = false;
  #isSaved: boolean;

  constructor(loop: Node, duplicateOf: readonly NodeId[]) {
    this.#loop = loop;
    this.#duplicateOf = duplicateOf;
    this.#isSaved = duplicateOf.length > 0;
  }

  /** The members of the older group that have claimed this node. Empty unless this group is a duplicate. */
  get duplicateOf(): readonly NodeId[] {
    return this.#duplicateOf;
  }

  /** The verdict as a field of a hello or a snapshot. */
  get verdict(): { readonly duplicateOf?: readonly NodeId[] } {
    return this.#duplicateOf.length === 0 ? {} : { duplicateOf: this.#duplicateOf };
  }

  /** The age of this node's group, or Infinity if its id has no time. Members compare ages, because their clocks can differ. */
  get ageMs(): number {
    const { groupId, options } = this.#loop;
    return this.#foundedAt === undefined ? this.#ageOf(groupId) : options.clock.now() - this.#foundedAt;
  }

  noteFounded(): void {
    this.#foundedAt = this.#loop.options.clock.now();
  }

  noteHello(from: NodeId, hello: Hello): void {
    const foundedAt = this.#loop.options.clock.now() - (hello.groupAgeMs ?? this.#ageOf(hello.groupId));
    this.#reports.set(from, { hello, foundedAt, hasLeader: hello.hasLeader === true });
  }

  /** Records a heartbeat from another group. It shows a leader that was elected after the last hello. */
  noteHeartbeat(from: NodeId): void {
    const report = this.#reports.get(from);
    if (report !== undefined) report.hasLeader = true;
  }

  /** Returns true if a member without a group id cannot belong to this group: a sole voter has the complete membership. */
  isUnnamedOutsider(id: NodeId): boolean {
    const { directory, options } = this.#loop;
    return (
      this.#reports.get(id)?.hello.groupId === UNNAMED_GROUP &&
      foundingOf(options.snapshotStore.latest()?.meta.groupId ?? '')?.isRestored === false &&
      String(directory.confState.voters) === String(options.id) &&
      directory.get(id) === undefined
    );
  }

  /** Returns the reports of members of older groups that list this node as a voter. */
  claims(): ReadonlyMap<NodeId, Report> {
    const { groupId: own, options } = this.#loop;
    if (foundingOf(own)?.isRestored !== false) return new Map();
    const ownFoundedAt = options.clock.now() - this.ageMs;
    return new Map(
      [...this.#reports].filter(
        ([id, { hello, foundedAt }]) =>
          (!['', own, UNNAMED_GROUP].includes(hello.groupId) || this.isUnnamedOutsider(id)) &&
          hello.vouches &&
          foundedAt < ownFoundedAt &&
          [...hello.confState.voters, ...hello.confState.votersOutgoing].includes(options.id),
      ),
    );
  }

  /** Returns true if this group is a duplicate. The node has then stepped down, and stores the verdict in the background. */
  enforce(): boolean {
    if (this.#duplicateOf.length === 0) {
      this.#duplicateOf = this.#findOlderGroup();
      if (this.#duplicateOf.length === 0) return false;
      // A sole voter never loses its quorum. A new term ends any role, and a follower forgets its leader.
      const { core } = this.#loop;
      const term = nextTerm(core.basicStatus().term);
      core.reportDataLoss(term, { term, index: NO_INDEX }, false);
    }
    void this.#save();
    return true;
  }

  #findOlderGroup(): readonly NodeId[] {
    for (const { hello } of this.#reports.values())
      if (hello.groupId === this.#loop.groupId && hello.duplicateOf !== undefined) return hello.duplicateOf;
    const claims = this.claims();
    const isAlone = this.#loop.directory.confState.voters.length === 1;
    for (const { hello, hasLeader } of claims.values()) {
      const ids = [...claims.keys()].filter((id) => claims.get(id)?.hello.groupId === hello.groupId);
      const { voters } = hello.confState;
      const votes = voters.filter((id) => ids.includes(id)).length;
      // A leader stands for a quorum. A group of two has no quorum without this node, so its other voter is enough.
      if (hasLeader || 2 * votes > voters.length || (isAlone && voters.length === 2 && votes === 1))
        return ids;
    }
    return [];
  }

  async #save(): Promise<void> {
    const { snapshotter } = this.#loop;
    const isNeeded = (): boolean => this.#loop.running && !this.#isSaved;
    if (this.#isSaving || !isNeeded()) return;
    this.#isSaving = true;
    // After a temporary error, the next call retries. Any other error has stopped the node.
    this.#isSaved = await snapshotter.saveIf(isNeeded).catch(() => false);
    this.#isSaving = false;
  }

  #ageOf(groupId: string): number {
    return this.#loop.options.timeOfDayMs() - (foundingOf(groupId)?.timeMs ?? -Infinity);
  }
}
