/** Finds the nodes of a rollout that other nodes depend on, and decides whether the change needs them first. */
import type { StateDelta } from '@pact-journal/journal-state';
import type { NodeKind } from '@pact-journal/journal-state/internal/rollouts';

export interface RoleKind extends NodeKind {
  isServer: boolean;
  isNeededFirst?: boolean;
  /** Identifies its virtual cluster and its services. */
  readonly role: string;
  readonly services: readonly (readonly [unit: string, state: string | null])[];
  /** How the change alters one of its nodes. */
  readonly effect: StateDelta;
}

/** A service that runs on at most this many nodes has a primary and a backup. */
const SERVERS_MAX = 2;
const SERVER_UNITS = /^(?:slurmctld|slurmdbd|nfs-(?:kernel-)?server)(?:\.service)?$/u;
const WORKER_UNITS = /^slurmd(?:\.service)?$/u;

export const isOn = (state: string | null): boolean =>
  state !== null && state !== 'disabled' && state !== 'masked';
const runs = ({ services }: RoleKind, units: RegExp): boolean =>
  services.some(([unit, state]) => isOn(state) && units.test(unit));
const startedBy = ({ effect }: RoleKind): readonly string[] =>
  effect.services.flatMap(({ key, value }) => (isOn(value) ? key : []));

/** The others can be clients of a new service or export. Slurm requires that its controller is not older than its nodes. */
const isNeededBy = (server: RoleKind, others: readonly RoleKind[]): boolean =>
  startedBy(server).some((unit) => !others.some((other) => startedBy(other).includes(unit))) ||
  (server.effect.files.some(({ key }) => /^\/etc\/exports(?:$|[.#])/u.test(key)) &&
    others.some(({ effect }) => effect.mounts.some(({ value }) => value !== null))) ||
  (runs(server, SERVER_UNITS) && server.effect.packages.some(({ key }) => key.startsWith('slurm')));

/** Well-known services decide first, and then the size of a role. If all nodes have one role, none of them serves the others. */
export function markServers(kinds: readonly RoleKind[], roleSizes: ReadonlyMap<string, number>): void {
  const sizeOf = ({ role }: RoleKind): number => roleSizes.get(role) ?? 0;
  const hasWorkers = kinds.some((kind) => runs(kind, WORKER_UNITS) || sizeOf(kind) > SERVERS_MAX);
  const isOutnumbered = (kind: RoleKind): boolean =>
    hasWorkers ||
    kinds.some(
      (other) => other.role !== kind.role && !runs(other, SERVER_UNITS) && sizeOf(other) >= sizeOf(kind),
    );
  for (const kind of kinds)
    kind.isServer =
      sizeOf(kind) <= SERVERS_MAX &&
      (runs(kind, SERVER_UNITS) || (!runs(kind, WORKER_UNITS) && isOutnumbered(kind)));
  const others = kinds.filter(({ isServer }) => !isServer);
  for (const kind of kinds) kind.isNeededFirst = kind.isServer && isNeededBy(kind, others);
}
