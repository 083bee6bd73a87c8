import type { EntryId, NodeId, SeededRandom } from '../src/core/index.ts';
import type { MembershipChange } from '../src/runtime/membership/membership-rules.ts';
import type { Member } from '../src/runtime/interfaces.ts';
import type { FaultCounts, FaultKind } from './faults.ts';
import type { Host, StorageOperation } from './host.ts';
import type { SimClock } from './sim-clock.ts';
import type { SimNetwork } from './sim-network.ts';

/** The parts of the simulated cluster in which the nemesis causes faults. */
export interface Group {
  readonly clock: SimClock;
  readonly network: SimNetwork;
  readonly random: SeededRandom;
  readonly faults: FaultCounts;
  readonly hosts: ReadonlyMap<NodeId, Host>;
  /** Returns the leader with the highest term. */
  leader(): Host | undefined;
  /** Adds a machine that is not a member yet. Returns undefined if there are enough. */
  addHost(): Host | undefined;
  /** Returns true if the other machines have all committed entries. */
  canLose(id: NodeId): boolean;
  /** Returns the newest committed command. */
  newest(): EntryId | undefined;
  /** Ends all current faults, and causes no new ones for some time. */
  pauseFaults(durationMs: number): void;
  isQuiet(): boolean;
}

const MAX_MEMBERS = 7;

type Fault = (group: Group) => void;

/** One direction of a connection: the sender and the receiver. */
type Link = readonly [NodeId, NodeId];

const isAny = (): boolean => true;
const isUp = ({ up }: Host): boolean => up;
const hasNode = ({ node }: Host): boolean => node !== undefined;

/** All faults with their weights. A fault with a higher weight is more frequent. */
const FAULTS: readonly (readonly [number, Fault])[] = [
  [6, (group) => crash(group, oneOf(group, isUp))],
  [2, (group) => crash(group, group.leader())],
  [1, (group) => group.hosts.forEach((host) => crash(group, host))],
  [4, crashDuringWrite],
  [8, restartSome],
  [2, toOne('graceful_stop', hasNode, (host) => host.stop())],
  [3, toOne('pause', isUp, pause)],
  [2, (group) => toHost(group, group.leader(), 'pause', pause)],
  [3, (group) => isolate(group, oneOf(group, isAny))],
  [3, (group) => isolate(group, group.leader())],
  [3, partition],
  [4, cutOneWay],
  [4, ({ network }) => network.heal()],
  [6, toOne('slow_disk', isUp, slowDisk)],
  [3, toOne('full_disk', isAny, fillDisk)],
  [3, toOne('sync_failure', isUp, (host) => host.failNextSync())],
  [3, failRead],
  [16, changeMembership],
  [4, transferLeadership],
  [3, takeSnapshot],
  [6, copyDisk],
  [4, loseData],
];

/**
 * Causes random faults in one simulation. Each simulation uses different weights, so that some faults are frequent and
 * others never happen. This finds bugs that need the same fault several times in a row (Groce et al., Swarm Testing,
 * 2012).
 */
export class Nemesis {
  readonly #group: Group;
  readonly #weights: readonly (readonly [number, Fault])[];
  readonly #total: number;
  readonly #changesMembers: boolean;
  readonly #crashesLeaders: boolean;
  #lastLeader: NodeId | undefined;

  constructor(group: Group) {
    this.#group = group;
    // Half of all clusters change their members all the time.
    this.#changesMembers = group.random.nextInt(2) === 0;
    this.#crashesLeaders = group.random.nextInt(3) === 0;
    this.#weights = FAULTS.map(([weight, fault]) => [weight * group.random.nextInt(4), fault]);
    this.#total = this.#weights.reduce((sum, [weight]) => sum + weight, 0);
  }

  /** Causes a random fault. */
  injectFault(): void {
    if (this.#group.isQuiet()) return;
    const leader = this.#group.leader();
    if (leader && this.#group.network.signalsEnds && this.#group.random.nextInt(4) === 0) {
      if (this.#group.random.nextInt(2) === 0) return isolate(this.#group, leader);
      this.#group.network.signalEnd(leader.id);
    }
    // `leaderElected` needs several elections in a row, so most other faults are skipped.
    if (this.#crashesLeaders && this.#group.random.nextInt(4) > 0) return;
    if (this.#changesMembers && this.#group.random.nextInt(2) === 0) changeMembership(this.#group);
    let at = this.#group.random.nextInt(Math.max(1, this.#total));
    for (const [weight, fault] of this.#weights) {
      if (at < weight) {
        fault(this.#group);
        return;
      }
      at -= weight;
    }
  }

  /**
   * In some clusters, this crashes almost every leader soon after its election. Before that, the leader can replicate
   * old entries, but no new ones, and nothing to the previous leader. This causes the situation in figure 8 of the
   * paper.
   */
  leaderElected(host: Host): void {
    const { random, clock, network } = this.#group;
    if (!this.#crashesLeaders || this.#group.isQuiet()) return;
    const previous = this.#lastLeader;
    this.#lastLeader = host.id;
    if (random.nextInt(5) === 0) {
      network.heal();
      return;
    }
    loseNewEntries(this.#group);
    if (previous !== undefined && previous !== host.id) network.setCut(host.id, previous, true);
    clock.schedule(10 + random.nextInt(60), () => {
      if (this.#group.isQuiet()) return;
      network.heal();
      if (host.leadsTerm === 0) return;
      this.#group.faults.count('crash');
      host.crash();
      restartLater(this.#group, host, random.nextInt(60));
    });
  }
}

function crash(group: Group, host: Host | undefined): void {
  if (host?.up !== true) return;
  group.faults.count('crash');
  host.crash();
  // Most machines restart soon.
  if (group.random.nextInt(4) > 0) restartLater(group, host, group.random.nextInt(200));
}

function crashDuringWrite(group: Group): void {
  const operations: readonly StorageOperation[] = ['append', 'compact', 'reset', 'save', 'install'];
  const operation = operations[group.random.nextInt(operations.length)];
  for (const host of group.hosts.values()) {
    if (operation !== undefined && group.random.nextInt(2) === 0) host.crashDuring(operation);
  }
}

function restartSome(group: Group): void {
  const host = oneOf(group, (candidate) => !candidate.up);
  if (host !== undefined) restartLater(group, host, 0);
}

function restartLater(group: Group, host: Host, delayMs: number): void {
  group.clock.schedule(delayMs, () => {
    if (host.up) return;
    group.faults.count('restart');
    host.start();
  });
}

type HostFault = (host: Host, group: Group) => void;

/** Counts and causes a fault of the host, if there is one. */
function toHost(group: Group, host: Host | undefined, kind: FaultKind, injectFault: HostFault): void {
  if (host === undefined) return;
  group.faults.count(kind);
  injectFault(host, group);
}

/** Returns a fault of a random host that passes the test. */
function toOne(kind: FaultKind, test: (host: Host) => boolean, injectFault: HostFault): Fault {
  return (group) => toHost(group, oneOf(group, test), kind, injectFault);
}

function pause(host: Host, { random }: Group): void {
  host.pause(20 + random.nextInt(500));
}

function isolate(group: Group, host: Host | undefined): void {
  if (host === undefined) return;
  group.faults.count('isolation');
  const links = [...group.hosts.keys()]
    .filter((other) => other !== host.id)
    .flatMap((other): Link[] => [
      [host.id, other],
      [other, host.id],
    ]);
  cut(group, links);
  // An isolated leader still answers reads, so this is the most harmful time for a false signal.
  group.network.signalEnd(host.id);
}

/** Cuts links for some time. `network.heal` can restore them earlier. */
function cut(group: Group, links: readonly Link[]): void {
  const set = (isCut: boolean): void => {
    for (const [from, to] of links) group.network.setCut(from, to, isCut);
  };
  set(true);
  group.clock.schedule(40 + group.random.nextInt(500), () => set(false));
}

function partition(group: Group): void {
  group.faults.count('partition');
  const side = new Map([...group.hosts.keys()].map((id) => [id, group.random.nextInt(2)]));
  const links: Link[] = [];
  for (const [from, left] of side) {
    for (const [to, right] of side) if (left !== right) links.push([from, to]);
  }
  cut(group, links);
}

function cutOneWay(group: Group): void {
  const from = oneOf(group, isAny);
  const to = oneOf(group, (host) => host !== from);
  if (from === undefined || to === undefined) return;
  group.faults.count('one_way_cut');
  cut(group, [[from.id, to.id]]);
}

/** Drops messages with entries of the current term. Leaders can still replicate older entries. */
function loseNewEntries({ network, hosts }: Group): void {
  network.loses = ({ type, to, term, entries, logTerm, index }) =>
    type === 'MsgApp' &&
    entries.at(-1)?.term === term &&
    // Keep messages that the follower will reject. The leader needs the rejection to find the last common entry.
    hosts.get(to)?.disk.contains(logTerm, index) === true;
}

function slowDisk(host: Host, { clock, random }: Group): void {
  host.slowDisk(20 + random.nextInt(200));
  clock.schedule(100 + random.nextInt(300), () => host.slowDisk(0));
}

function fillDisk(host: Host, { clock, random }: Group): void {
  host.isFull = true;
  clock.schedule(50 + random.nextInt(600), () => {
    host.isFull = false;
  });
}

function failRead(group: Group): void {
  const leader = group.leader();
  const host = group.random.nextInt(2) === 0 ? leader : oneOf(group, hasNode);
  if (host?.node === undefined) return;
  group.faults.count('read_failure');
  host.failNextRead();
}

function transferLeadership(group: Group): void {
  const node = group.leader()?.node;
  if (node === undefined) return;
  group.faults.count('leadership_transfer');
  const voters = node.status().members.filter(({ role, id }) => role === 'voter' && id !== node.id);
  const target = voters[group.random.nextInt(voters.length + 1)];
  node.transferLeadership(target?.id).catch(() => undefined);
}

function takeSnapshot(group: Group): void {
  oneOf(group, hasNode)
    ?.node?.snapshot()
    .catch(() => undefined);
}

function copyDisk(group: Group): void {
  oneOf(group, ({ hasAllData }) => hasAllData)?.copyDisk();
}

/** Longer than the delay of any message, and than any earlier fault. */
const REINSTALLATION_MS = 1200;
/** Long enough for a restarted node to contact all others. */
const RESTART_MS = 150;

/**
 * Restarts a machine under its old ID with an empty disk, or with an old copy of its disk. Only one machine loses data
 * at a time, because an entry can be on only two disks. For an old copy, all other members must be running: only they
 * can detect that it is old.
 */
function loseData(group: Group): void {
  const { hosts, clock, faults } = group;
  if (![...hosts.values()].every(({ hasAllData }) => hasAllData)) return;
  const toCopy = group.random.nextInt(2) === 0;
  const host = oneOf(group, ({ up, hasCopy }) => up && (hasCopy || !toCopy));
  if (host === undefined || !group.canLose(host.id)) return;
  host.takeOffline();
  const restore = (): void => {
    const others = [...hosts.values()].filter((other) => other !== host);
    if (toCopy && others.some(({ node }) => node === undefined)) {
      group.pauseFaults(RESTART_MS);
      for (const other of others) other.start();
      clock.schedule(RESTART_MS, restore);
      return;
    }
    if (toCopy) group.pauseFaults(RESTART_MS);
    faults.count(toCopy ? 'directory_rolled_back' : 'machine_reinstalled');
    host.loseData(toCopy, group.newest());
    host.start();
  };
  if (toCopy) group.pauseFaults(REINSTALLATION_MS);
  clock.schedule(REINSTALLATION_MS, restore);
}

function changeMembership(group: Group): void {
  const node = group.leader()?.node;
  if (node === undefined) return;
  const members = node.status().members;
  const count = group.random.nextInt(2) === 0 ? 2 + group.random.nextInt(2) : 1;
  const changes: MembershipChange[] = [];
  const named = new Set<NodeId>();
  for (let i = 0; i < count; i += 1) {
    const others = members.filter(({ id }) => !named.has(id));
    const change = oneChange(group, others, members.length + changes.length);
    if (change === undefined) continue;
    named.add('id' in change ? change.id : change.member.id);
    changes.push(change);
  }
  if (changes.length === 0) return;
  group.faults.count('membership_change');
  node.changeMembership(changes).catch(() => undefined);
}

function oneChange(
  group: Group,
  members: readonly { readonly id: NodeId; readonly role: string }[],
  size: number,
): MembershipChange | undefined {
  const { random } = group;
  const roll = random.nextInt(10);
  const voters = members.filter(({ role }) => role === 'voter');
  const learners = members.filter(({ role }) => role === 'learner');
  if (roll < 3 && size < MAX_MEMBERS) {
    const host = group.addHost();
    if (host === undefined) return undefined;
    const member: Member = { id: host.id, address: `host-${host.id}`, attributes: {} };
    return roll === 0
      ? { type: 'addVoter', member }
      : { type: 'addLearner', member, promoteWhenCaughtUp: random.nextInt(2) === 0 };
  }
  const type = roll < 5 ? 'promote' : roll < 7 ? 'demote' : 'remove';
  const candidates = { promote: learners, demote: voters, remove: members }[type];
  const id = candidates[random.nextInt(candidates.length)]?.id;
  return id === undefined ? undefined : { type, id };
}

function oneOf(group: Group, test: (host: Host) => boolean): Host | undefined {
  const candidates = [...group.hosts.values()].filter(test);
  return candidates[group.random.nextInt(candidates.length)];
}
