/** A reservation for the test account keeps users' jobs off a canary. It is a lease, so it ends by itself if its observer dies. */
import { linesOf, type SlurmClient } from './client.ts';
import { ownNodes } from './machine.ts';

interface Reservation {
  readonly name: string;
  /** In seconds since 1970. */
  readonly start: number;
  readonly end: number;
  /** A host list. */
  readonly nodes: string;
  readonly flags: readonly string[];
}

const PREFIX = 'pact-test-';
export const PLACEHOLDER = `${PREFIX}placeholder`;
const LEASE_MINUTES = 10;
/** An observer renews the lease every minute, so it has stopped if less than this is left. */
const LEFT_SECONDS_MIN = 120;

export const reservationName = (rollout: number): string => PREFIX + String(rollout);

export const hostsIn = async (slurm: SlurmClient, list: string): Promise<readonly string[]> =>
  /[[,]/u.test(list) ? linesOf(await slurm.ask(['scontrol', 'show', 'hostnames', list])) : [list];

const nowOf = ({ host }: SlurmClient): number => host.clock.nowMs() / 1_000;

async function listReservations(slurm: SlurmClient): Promise<readonly Reservation[]> {
  const output = await slurm.ask(['scontrol', '--oneliner', 'show', 'reservation']);
  return Array.from(output.matchAll(/^ReservationName=(.+?) StartTime=.*/gmu), ([line, name = '']) => {
    const field = (key: string): string => new RegExp(` ${key}=(\\S*)`, 'u').exec(line)?.[1] ?? '';
    return {
      name,
      start: Number(field('StartTime')),
      end: Number(field('EndTime')),
      nodes: field('Nodes'),
      flags: field('Flags').split(','),
    };
  });
}

/**
 * Only a reservation with the flag `maint` can use the nodes of a maintenance, or keep out the users of an overlapping one. Slurm's
 * accounting then counts these nodes as down, so the flag is used only if one of those reservations is in the way.
 */
async function needsMaint(
  slurm: SlurmClient,
  others: readonly Reservation[],
  nodes: readonly string[],
): Promise<boolean> {
  for (const { end, flags, name, nodes: list, start } of others) {
    const isStrong = flags.includes('MAINT') || (flags.includes('OVERLAP') && !name.startsWith(PREFIX));
    if (!isStrong || end < nowOf(slurm) || start > nowOf(slurm) + 2 * 60 * LEASE_MINUTES) continue;
    if ((await hostsIn(slurm, list)).some((each) => nodes.includes(each))) return true;
  }
  return false;
}

/** Slurm refuses to delete a reservation that still has jobs, and a test job can need a moment to end. */
export async function endReservation(slurm: SlurmClient, rollout: number): Promise<void> {
  const name = reservationName(rollout);
  await slurm.retry(slurm.settings.stepSeconds, async () => {
    if ((await listReservations(slurm)).every((each) => each.name !== name)) return;
    await slurm.run(['scancel', '--quiet', `--reservation=${name}`]);
    await slurm.ask(['scontrol', 'delete', `ReservationName=${name}`]);
  });
}

/** Reserves exactly these nodes, or renews that. Running jobs continue. */
export async function reserve(slurm: SlurmClient, rollout: number, nodes: readonly string[]): Promise<void> {
  if (nodes.length === 0) return endReservation(slurm, rollout);
  const [name, all] = [reservationName(rollout), await listReservations(slurm)];
  const own = all.find((each) => each.name === name);
  const others = all.filter((each) => each !== own);
  const isMaint = await needsMaint(slurm, others, nodes);
  const fields = [`ReservationName=${name}`, `Nodes=${nodes.join()}`];
  if (own !== undefined && own.end > nowOf(slurm)) {
    const flags = isMaint && !own.flags.includes('MAINT') ? ['Flags+=maint'] : [];
    await slurm.ask([
      'scontrol',
      'update',
      ...fields,
      `EndTime=now+${String(LEASE_MINUTES)}minutes`,
      ...flags,
    ]);
    return;
  }
  if (own !== undefined) await endReservation(slurm, rollout);
  await slurm.ask([
    'scontrol',
    'create',
    'reservation',
    ...fields,
    'StartTime=now',
    `Duration=${String(LEASE_MINUTES)}`,
    `Users=${slurm.settings.account}`,
    `Flags=ignore_jobs,overlap${isMaint ? ',maint' : ''}`,
  ]);
}

/** Returns true if users' jobs can start on this machine now or soon. Throws a `SlurmError` if the controller does not respond. */
export async function isUnreserved(slurm: SlurmClient, rollout: number): Promise<boolean> {
  const own = await ownNodes(slurm);
  if (own.length === 0) return false;
  const found = (await listReservations(slurm)).find(({ name }) => name === reservationName(rollout));
  if (found === undefined || found.end < nowOf(slurm) + LEFT_SECONDS_MIN) return true;
  const reserved = await hostsIn(slurm, found.nodes);
  return own.some(({ name }) => !reserved.includes(name));
}

/** Returns true if any rollout has reserved one of these nodes. */
export async function isReservedForTest(slurm: SlurmClient, nodes: readonly string[]): Promise<boolean> {
  for (const { name, nodes: list } of await listReservations(slurm))
    if (name.startsWith(PREFIX) && (await hostsIn(slurm, list)).some((each) => nodes.includes(each)))
      return true;
  return false;
}

/** A placeholder is a job of the test account that outlasts its test. Cancels those on a node, or else all of them. */
export async function cancelPlaceholders(slurm: SlurmClient, node?: string): Promise<void> {
  await slurm.run([
    'scancel',
    '--quiet',
    `--name=${PLACEHOLDER}`,
    `--user=${slurm.settings.account}`,
    ...(node === undefined ? [] : [`--nodelist=${node}`]),
  ]);
}
