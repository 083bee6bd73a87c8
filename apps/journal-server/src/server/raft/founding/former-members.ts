/** Remembers the members of the cluster that a restore replaces, and finds out whether that cluster still runs. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Metadata } from '@grpc/grpc-js';
import type { MemberChannel } from '@pact-journal/journal-auth/internal/tls';
import { journal } from '@pact-journal/journal-proto';
import type { Member } from '@pact-journal/raft-core';
import { peerTarget } from '@pact-journal/raft-grpc/internal/peers';
import { ignoreMissing, replaceFileDurably } from '@pact-journal/utilities/internal/system';
import { formatAddress, isLoopback, type ServerConfig } from '../../../config/index.ts';
import { section } from '../../alarms/runbook.ts';
import type { Obstacle } from './obstacle.ts';

/** In a restored data directory, until its cluster has started. It has one client address per line. */
export const FORMER_MEMBERS_FILE = join('raft', 'former-members');
const CALL_TIMEOUT_MS = 3_000;

/** Resolves when the file is durable. */
export async function saveFormerMembers(dataDir: string, members: readonly Member[]): Promise<void> {
  const addresses = members.flatMap(({ attributes }) => attributes['grpc'] ?? []);
  await replaceFileDurably(
    join(dataDir, FORMER_MEMBERS_FILE),
    addresses.map((address) => `${address}\n`),
  );
}

/**
 * Returns an obstacle if a former member has a leader. A member that does not respond counts as lost, because that is the
 * reason for a restore. Members of the restored cluster are left out: the Raft handshake waits until they are restored too.
 */
export async function findFormerLeader(
  config: ServerConfig,
  channel: () => MemberChannel,
): Promise<Obstacle | undefined> {
  const { cluster, node } = config;
  const text = await readFile(join(node.dataDir, FORMER_MEMBERS_FILE), 'utf8').catch(ignoreMissing);
  const founders = cluster.members.map(({ grpc }) => formatAddress(grpc));
  const former = (text ?? '').split('\n').filter((address) => address !== '');
  if (isTrial(config, former)) return undefined;
  const addresses = former.filter((address) => !founders.includes(address));
  const answers = await Promise.all(addresses.map((address) => statusAt(peerTarget(address), channel())));
  const running = addresses.filter(
    (_, at) => answers[at]?.clusterId === cluster.id && answers[at].leaderId !== 0,
  );
  if (running.length === 0) return undefined;
  return {
    kind: 'formerLeader',
    message:
      `this member was restored, but cluster ${cluster.id} still has a leader, as its members at ${running.join(', ')} report, so no second one is started. ` +
      `To join that cluster, set cluster.join = ${JSON.stringify(running)} instead of cluster.members, move ${node.dataDir} away, and start again: see ${section('A member was reinstalled')}. ` +
      'To replace that cluster, stop its members first. To try the restore next to it, listen on another port of 127.0.0.1, without backup.url',
  };
}

/** Returns true for a copy that neither the clients nor the backup of the former cluster can reach. */
function isTrial({ backup, listen }: ServerConfig, former: readonly string[]): boolean {
  return backup.url === '' && isLoopback(listen.grpc.host) && !former.includes(formatAddress(listen.grpc));
}

/** Resolves with undefined if the member at this gRPC target does not respond. */
export function statusAt(
  target: string,
  { credentials, options }: Pick<MemberChannel, 'credentials' | 'options'>,
): Promise<journal.GetStatusResponse | undefined> {
  const client = new journal.ClusterServiceClient(target, credentials, options);
  const request = journal.GetStatusRequest.fromPartial({});
  return new Promise((resolve) => {
    client.getStatus(
      request,
      new Metadata(),
      { deadline: Date.now() + CALL_TIMEOUT_MS },
      (error, response) => {
        client.close();
        resolve(error === null ? response : undefined);
      },
    );
  });
}
