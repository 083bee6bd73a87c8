/**
 * Finds host lists such as `n[001-512]` and `n1,n2` as the name of one node. The state machine accepts them, because
 * logs of earlier versions contain such names and must produce the same state.
 */
import { ID_SIZE_BYTES_MAX, SIZE_LIMITS } from '../limits.ts';
import type { JournalCommand } from '../types.ts';
import { nodeSetOf } from './node-set.ts';
import { nodesIn } from './scope.ts';

const HOST_LIST = /[[\],]/u;

/** `isKnown`: returns true if the journal has a node with this name. Such a node can still be changed and removed. */
export function mistakeInNodeNames(
  command: JournalCommand,
  isKnown: (name: string) => boolean,
): string | undefined {
  const name = nodesOf(command).find((node) => HOST_LIST.test(node) && !isKnown(node));
  if (name === undefined) return undefined;
  return `${JSON.stringify(name.slice(0, ID_SIZE_BYTES_MAX))} is a list of nodes: send one name per node${command.type === 'RecordOperation' ? `, or 2 to ${String(SIZE_LIMITS.listedNodes)} nodes as "list:n[001-512],login"` : ''}`;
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
