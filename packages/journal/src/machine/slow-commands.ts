/** Recognizes the commands that are so large that applying them can take longer than the election timeout. */
import {
  deltaSize,
  nodesIn,
  type Change,
  type CommandEnvelope,
  type ConfigEntry,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import { hasFoldedLists, withListLengths } from '@pact-journal/journal-state/internal/names';

/** A member applies about 100 items per ms. The followers can begin after the leader has finished, and the machines can be busy. */
const ITEMS_PER_MS = 10;
const BLOCKING_MS_MAX = 30_000;

/** Up to this number of changed items, a member answers in time. */
const QUICK_ITEMS_MAX = 20_000;

/** A shorter command can only be slow if it has ranges, or refers to nodes that the journal has, or to a pending change. */
const SHORT_BYTES_MAX = 16 * 1024;

/** A member stores about 50 KB of a content per ms. */
const BYTES_PER_MS = 5_000;
const QUICK_BYTES_MAX = 4 * 2 ** 20;

/** The type is the last field of a command, so it is near the end. */
const isContent = (data: Uint8Array): boolean =>
  /"type":"(?:StoreContent|ResealContents)"/u.test(Buffer.from(data.subarray(-1024)).toString());

/** One of these texts is in every command for several nodes. All other commands are not decoded. A rare first character makes the search quick. */
const MARKERS = ['Nodes":[', 'AssignNodes"', 'CommitChange"', 'DecideApproval"', 'SetGroup"'].map((text) =>
  Buffer.from(text),
);

/** See `StateMachine.blockingMs`. */
export function blockingMsOf(data: Uint8Array, state: JournalState): number {
  const isFolded = hasFoldedLists(data);
  if (!isFolded && data.length <= SHORT_BYTES_MAX && !state.search.hasNodeLists) return 0;
  if (data.length > QUICK_BYTES_MAX && isContent(data)) return data.length / BYTES_PER_MS;
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  if (!isFolded && !MARKERS.some((marker) => bytes.includes(marker))) return 0;
  try {
    // Checking the command would take several times as long as reading it. Only the lengths of its lists count.
    const { command } = JSON.parse(withListLengths(bytes.toString())) as CommandEnvelope;
    const items = itemsOfCommand(command, state);
    return items > QUICK_ITEMS_MAX ? Math.min(BLOCKING_MS_MAX, items / ITEMS_PER_MS) : 0;
  } catch {
    // `apply` refuses a malformed command at once.
    return 0;
  }
}

function itemsOfCommand(command: JournalCommand, state: JournalState): number {
  switch (command.type) {
    case 'AppendEntry':
      return itemsOfEntry(command.entry, state);
    case 'AssignNodes':
      return command.node_ids.length;
    case 'CommitChange':
      return itemsOfChange(command.change, state);
    case 'DecideApproval': {
      const pending = state.entry(command.pending);
      return pending === undefined ? 0 : itemsOfEntry(pending, state);
    }
    case 'SetGroup':
      return (command.node_ids?.length ?? 0) + state.nodeGroups.nodesOf(command.name).length;
    default:
      return 0;
  }
}

function itemsOfEntry(
  { change, scope, state_delta }: Pick<ConfigEntry, 'change' | 'scope' | 'state_delta'>,
  state: JournalState,
): number {
  if (change !== undefined) return itemsOfChange(change, state);
  return nodesIn(scope).length * Math.max(1, state_delta === null ? 0 : deltaSize(state_delta));
}

function itemsOfChange({ groups, moves, values }: Change, state: JournalState): number {
  return [
    ...groups.map(({ name, nodes }) => (nodes?.length ?? 0) + state.nodeGroups.nodesOf(name).length),
    ...moves.map(({ nodes }) => nodes.length),
    ...values.map(({ scope, state_delta }) => nodesIn(scope).length * deltaSize(state_delta)),
  ].reduce((sum, count) => sum + count, 0);
}
