/** The reservations of the model of Slurm. Overlaps follow the rules of `job_test_resv` in Slurm 24.11. */
import type { Printed } from './replay.ts';
import { hostsIn, INVALID, valueOf } from './words.ts';

export interface ClusterReservation {
  readonly name: string;
  /** A host list. */
  nodes: string;
  readonly users: string;
  /** In capitals, as scontrol shows them. */
  flags: readonly string[];
  readonly start: number;
  end: number;
}

const NO_SUCH: Printed = [1, '', 'Requested reservation is invalid'];

const hasOnly = (words: readonly string[], names: readonly string[]): boolean =>
  words.every((word) => names.some((name) => word.startsWith(`${name}=`)));

export class ReservationList {
  /** Slurm still lists a reservation for a while after its end. */
  all: ClusterReservation[] = [];
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = () => Math.floor(now());
  }

  /** By default, it belongs to root, and lasts for a day. */
  add(name: string, nodes: string, details: Partial<ClusterReservation> = {}): void {
    const start = this.#now();
    this.all.push({ name, nodes, users: 'root', flags: [], start, end: start + 86_400, ...details });
  }

  find(name: string | undefined): ClusterReservation | undefined {
    return this.all.find((each) => each.name === name);
  }

  /** Returns the reservations that have the node now. */
  on(node: string): readonly ClusterReservation[] {
    const now = this.#now();
    return this.all.filter(
      ({ end, nodes, start }) => start <= now && now < end && hostsIn(nodes).includes(node),
    );
  }

  /** Returns true if a job can use the node. `name` is the job's reservation. */
  admit(node: string, user: string, name: string | undefined): boolean {
    const present = this.on(node);
    if (name === undefined) return present.length === 0;
    const own = present.find((each) => each.name === name && each.users === user);
    if (own === undefined) return false;
    const yields = ({ flags }: ClusterReservation): boolean =>
      own.flags.includes('MAINT') || (own.flags.includes('OVERLAP') && !flags.includes('MAINT'));
    return present.every((other) => other === own || yields(other));
  }

  show(): Printed {
    const lines = this.all.map(
      ({ end, flags, name, nodes, start, users }) =>
        `ReservationName=${name} StartTime=${String(start)} EndTime=${String(end)} Duration=00:10:00 Nodes=${nodes} NodeCnt=1 ` +
        `PartitionName=(null) Flags=${[...flags, 'SPEC_NODES'].join()} TRES=cpu=2 Users=${users} State=ACTIVE\n`,
    );
    return [0, lines.join('') || 'No reservations in the system\n'];
  }

  /** `isBusy` returns true for a node that has jobs. */
  create(words: readonly string[], isBusy: (node: string) => boolean): Printed {
    const names = ['ReservationName', 'Nodes', 'Users', 'Flags', 'Duration', 'StartTime'];
    const [name = '', nodes = '', users = '', given = '', minutes, start] = names.map((each) =>
      valueOf(words, each),
    );
    const flags = given.toUpperCase().split(',');
    if (!hasOnly(words, names) || start !== 'now' || nodes === '' || users === '') return INVALID;
    if (this.find(name) !== undefined) return [1, '', 'Duplicate reservation name'];
    if (!flags.includes('IGNORE_JOBS') && hostsIn(nodes).some(isBusy))
      return [1, '', 'Requested nodes are busy'];
    const mayOverlap = flags.includes('OVERLAP') || flags.includes('MAINT');
    if (!mayOverlap && hostsIn(nodes).some((node) => this.on(node).length > 0))
      return [1, '', 'Requested reservation overlaps with another reservation'];
    this.add(name, nodes, { users, flags, end: this.#now() + 60 * Number(minutes) });
    return [0, `Reservation created: ${name}\n`];
  }

  update(words: readonly string[]): Printed {
    const found = this.find(valueOf(words, 'ReservationName'));
    const minutes = /^now\+(\d+)minutes$/u.exec(valueOf(words, 'EndTime') ?? '')?.[1];
    if (!hasOnly(words, ['ReservationName', 'Nodes', 'EndTime', 'Flags+']) || minutes === undefined)
      return INVALID;
    if (found === undefined) return NO_SUCH;
    found.nodes = valueOf(words, 'Nodes') ?? found.nodes;
    found.end = this.#now() + 60 * Number(minutes);
    found.flags = [...found.flags, ...(valueOf(words, 'Flags+')?.toUpperCase().split(',') ?? [])];
    return [0, 'Reservation updated.\n'];
  }

  delete(name: string | undefined, hasJobs: boolean): Printed {
    if (this.find(name) === undefined) return NO_SUCH;
    if (hasJobs) return [1, '', 'Requested reservation is in use'];
    this.all = this.all.filter((each) => each.name !== name);
    return [0, ''];
  }
}
