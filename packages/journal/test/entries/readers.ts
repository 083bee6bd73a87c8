/** Reads entries as ConfigService does, with the real table of roles, through its encoded messages. */
import { Access, type Caller } from '@pact-journal/journal-auth/internal/access';
import { config, entryScopeFromWire, journal, stateDeltaFromWire } from '@pact-journal/journal-proto';
import { emptyDelta, type JournalState, type EntryWrites } from '@pact-journal/journal-state';
import type { LogCopy } from '../../../../tests/support/log-copy.ts';
import { listedMessages, messageAt, methods } from '../../src/entries/config-service.ts';
import { encodeEntry } from '../../src/entries/for-pact.ts';
import { PAUSE, runWithPauses } from '../../src/rpc/pages.ts';

const user = (role: string): Caller => ({
  kind: 'user',
  principal: role,
  principalType: 'Human',
  roles: [role],
  expiresAtMs: Infinity,
});
export const ADMIN = user('pact-platform-admin');
export const TENANT = user('pact-viewer-lab');
export const NODE: Caller = { kind: 'node', nodeId: 'n2', expiresAtMs: Infinity };

const { AUTO_CONVERGE, BOOT_CONFIG, COMMIT, ROLLBACK } = config.EntryType;
export const isConfiguration = ({ entryType }: config.ConfigEntry) =>
  [AUTO_CONVERGE, BOOT_CONFIG, COMMIT, ROLLBACK].some((type) => type === entryType);

/** gRPC's default limit. */
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

function received(message: config.ConfigEntry): config.ConfigEntry {
  const bytes = encodeEntry(message);
  if (bytes.length > MESSAGE_BYTES_MAX) throw new Error(`a message has ${bytes.length} bytes`);
  return config.ConfigEntry.decode(bytes);
}

export function readerOf(state: JournalState, caller: Caller) {
  const never = () => false;
  const access = new Access({
    enforced: true,
    view: () => state,
    isRevoked: never,
    isRevokedUser: never,
    onRefusal: never,
  });
  const context = { access, journal: () => state };
  const origin = { address: undefined };
  return {
    list(given: Partial<journal.ListEntriesRequest> = {}): config.ConfigEntry[] {
      const request = journal.ListEntriesRequest.fromPartial(given);
      access.authorize(caller, methods.listEntries.path, request, origin);
      return [...listedMessages(request, caller, context)].filter((each) => each !== PAUSE).map(received);
    },
    async get(sequence: number): Promise<config.ConfigEntry> {
      access.authorize(caller, methods.getEntry.path, { sequence }, origin);
      return received(await runWithPauses(messageAt(sequence, caller, context)));
    },
  };
}

export function valuesFromWire({
  group,
  replaces,
  scope,
  staged,
  stateDelta,
}: Partial<config.WrittenValues>): EntryWrites['values'][number] {
  return {
    scope: group === undefined ? entryScopeFromWire(scope) : { Group: group },
    state_delta: stateDelta === undefined ? emptyDelta() : stateDeltaFromWire(stateDelta),
    ...(replaces && { replaces }),
    ...(staged && { staged }),
  };
}

export function applyMessage(copy: LogCopy, entry: config.ConfigEntry): void {
  const { groups = [], moves = [], values = isConfiguration(entry) ? [entry] : [] } = entry.written ?? {};
  copy.apply({
    groups: [],
    moves: moves.map(({ nodeIds, toVclusterId }) => ({
      from: null,
      nodes: nodeIds,
      to: toVclusterId ?? null,
    })),
    values: values.map(valuesFromWire),
  });
  for (const { appends, name, nodeIds, order } of groups) {
    const earlier = appends ? (copy.groups.get(name)?.nodes ?? []) : [];
    copy.groups.set(name, { name, nodes: earlier.concat(nodeIds), order });
  }
}
