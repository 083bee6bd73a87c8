import { hostname } from 'node:os';
import type { Member, NodeId } from '@pact-journal/raft-core';
import { findAddressProblem } from '@pact-journal/raft-grpc';
import { checkInteger, checkNames, checkText, refuse } from '../checks.ts';

/** Describes a group of numbered replicas, such as a StatefulSet. It replaces `members`, and is the same in every process. */
export interface ReplicaOptions {
  /** The address of each replica, with `{n}` for its number from 0, for example `counter-{n}.counter:7001`. Its id is n + 1. */
  readonly address: string;
  /**
   * How many replicas found the group, and always stay in it. Further replicas join when they start, and leave when they
   * stop. Default 3.
   */
  readonly founders?: number;
  /**
   * When founders that all have empty directories start a new group. They never do while a replica reports an existing one.
   *
   * - `auto` (default): when each further replica has responded, or has no DNS record
   * - `ignoreSilent`: without waiting for further replicas. For a DNS that has records of replicas that do not run
   * - `never`: set this when the group exists, so that no loss of directories can lead to a second one
   */
  readonly founding?: 'auto' | 'ignoreSilent' | 'never';
}

/** Replaces `members` with `replicas` in the options of a member. The `id` then defaults to the number in the host name, plus 1. */
export type WithReplicas<Options> = Omit<Options, 'id' | 'members'> & {
  readonly replicas: ReplicaOptions;
  readonly id?: number;
  readonly members?: undefined;
};

export type Replicas = Required<ReplicaOptions>;

const NUMBER = '{n}';
const FOUNDERS_MAX = 9;
const FOUNDING: readonly Replicas['founding'][] = ['auto', 'ignoreSilent', 'never'];

/** Adds the defaults. Throws `invalidArgument`. */
export function checkReplicas(options: ReplicaOptions): Replicas {
  const example = "use { address: 'counter-{n}.counter:7001', founders: 3 }";
  if (typeof options !== 'object' || options === null) refuse('replicas', example);
  checkNames('option replicas', options, { address: true, founders: true, founding: true });
  const { address, founders = 3, founding = 'auto' } = options;
  if (!checkText('replicas.address', address).includes(NUMBER))
    refuse('replicas.address', `it needs ${NUMBER} for the number of a replica; ${example}`);
  if (checkInteger('replicas.founders', founders, 1) > FOUNDERS_MAX)
    refuse('replicas.founders', `it can be at most ${FOUNDERS_MAX}; use 3 or 5`);
  if (!FOUNDING.includes(founding)) refuse('replicas.founding', `it must be one of ${FOUNDING.join(', ')}`);
  return { address, founders, founding };
}

export const numbered = (pattern: string, id: number): string => pattern.replaceAll(NUMBER, String(id - 1));

export function replicaOf({ address }: Replicas, id: number): Member {
  return { id: id as NodeId, address: numbered(address, id), attributes: {} };
}

/** Like `replicaOf`, but throws `invalidArgument` if the pattern gives no address for this id. */
export function checkReplica(replicas: Replicas, id: number): Member {
  const replica = replicaOf(replicas, id);
  const problem = /:0+$/u.test(replica.address)
    ? 'must not have the port 0'
    : findAddressProblem(replica.address);
  return problem === undefined
    ? replica
    : refuse('replicas.address', `the address of member ${id} ${problem}`);
}

export function foundersOf(replicas: Replicas): readonly Member[] {
  return Array.from({ length: replicas.founders }, (_, at) => checkReplica(replicas, at + 1));
}

/** Returns the id of the replica whose address begins with this machine's name. */
export function ownIdOf({ address }: Replicas, host: string = process.env['HOSTNAME'] || hostname()): number {
  const labelOf = (name: string): string => name.toLowerCase().replace(/[.:].*/u, '');
  const [pattern, own] = [labelOf(address), labelOf(host)];
  const number = pattern.includes(NUMBER) ? Number.parseInt(own.slice(pattern.indexOf(NUMBER)), 10) : NaN;
  if (number >= 0 && pattern.replaceAll(NUMBER, String(number)) === own) return number + 1;
  return refuse(
    'id',
    `the host name ${host} does not match ${address}; pass the number of this replica plus 1`,
  );
}
