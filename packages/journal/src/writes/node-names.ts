/**
 * Checks the nodes and the mounts in the commands of clients.
 *
 * Refuses host lists such as `n[001-512]` and `n1,n2` as the name of one node. The state machine accepts them, because
 * logs of earlier versions contain such names and must produce the same state.
 */
import { status } from '@grpc/grpc-js';
import {
  changesConfiguration,
  ID_SIZE_BYTES_MAX,
  nodesIn,
  type JournalCommand,
} from '@pact-journal/journal-state';
import { SIZE_LIMITS } from '@pact-journal/journal-state/internal/commands';
import { nodeSetOf } from '@pact-journal/journal-state/internal/names';
import { RpcError } from '@pact-journal/rpc-server';
import { hasSecret } from '@pact-journal/host-capture/internal/secrets';

const HOST_LIST = /[[\],]/u;

/** `isKnown`: returns true if the journal has a node with this name. Such a node can still be changed and removed. */
export function checkNodes(command: JournalCommand, isKnown: (name: string) => boolean): void {
  const name = nodesOf(command).find((node) => HOST_LIST.test(node) && !isKnown(node));
  if (name === undefined) return;
  throw new RpcError(
    status.INVALID_ARGUMENT,
    `${JSON.stringify(name.slice(0, ID_SIZE_BYTES_MAX))} is a list of nodes: send one name per node${command.type === 'RecordOperation' ? `, or 2 to ${String(SIZE_LIMITS.listedNodes)} nodes as "list:n[001-512],login"` : ''}`,
  );
}

/** Compute nodes cannot mount anything without these fields. Logs of earlier versions contain such mounts. */
export function checkMounts(command: JournalCommand): void {
  if (command.type !== 'AppendEntry') return;
  const { entry_type, state_delta } = command.entry;
  if (state_delta === null || (!changesConfiguration(entry_type) && entry_type !== 'PendingApproval')) return;
  for (const [at, { action, key, spec, value }] of state_delta.mounts.entries()) {
    if (action === 'Remove') continue;
    const refused = (why: string): RpcError =>
      new RpcError(
        status.INVALID_ARGUMENT,
        `entry.state_delta.mounts[${String(at)}]: the mount ${JSON.stringify(key)} ${why}`,
      );
    const mount = spec !== undefined && 'fs_type' in spec ? spec : undefined;
    const isWhole = value !== null && value !== '' && mount !== undefined && mount.fs_type !== '';
    if (action === 'Add' && !isWhole)
      throw refused('needs a type and a source: write "value": "nas:/home" and "spec": {"fs_type": "nfs4"}');
    if (hasSecret(`${value ?? ''} ${mount?.source ?? ''} ${mount?.options ?? ''}`))
      throw refused(
        'contains a password, and everybody who can read the configuration would see it: ' +
          'name a file in its options, such as credentials=PATH, and store that file with --allow-secret',
      );
  }
}

function nodesOf(command: JournalCommand): readonly string[] {
  switch (command.type) {
    case 'AppendEntry':
      return nodesIn(command.entry.scope);
    case 'RecordOperation':
      return nodeSetOf(command.operation.scope) === undefined ? nodesIn(command.operation.scope) : [];
    case 'AssignNode':
    case 'RegisterNode':
    case 'UpdateNodeState':
      return [command.node_id];
    case 'AssignNodes':
      return command.node_ids;
    case 'SetGroup':
      return command.node_ids ?? [];
    case 'CommitChange': {
      const { groups, moves, values } = command.change;
      return [
        ...[...groups, ...moves].flatMap(({ nodes }) => nodes ?? []),
        ...values.flatMap(({ scope }) => nodesIn(scope)),
      ];
    }
    case 'ReportNodes':
      return command.nodes.map(({ node_id }) => node_id);
    default:
      return [];
  }
}
