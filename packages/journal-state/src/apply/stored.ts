/** The commands that store one value, and append no entry. */
import { base64DecodedLength, decodeBase64 } from '../base64.ts';
import type { ComputeNodeId, VClusterId } from '../basic-types.ts';
import { formatHash } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { CURSORS_MAX, OVERLAY_SIZE_BYTES_MAX } from '../limits.ts';
import { sameOperation } from '../log/operation-log.ts';
import { AUDIT_CURSOR } from '../parse/features.ts';
import { refuse } from '../parse/fields.ts';
import { RULES_WITH_LEVELS } from '../parse/rules.ts';
import { payerOf } from '../tables/history-usage.ts';
import type { Tables } from '../tables/tables.ts';
import type { BootOverlay, ConfigState, ExportCursor, NewAdminOperation } from '../types.ts';
import { NO_CHANGES, NO_VCLUSTERS, type StateChanges } from './outcome.ts';
import { checkHistory, checkName } from './quota.ts';

export function updateNodeState(tables: Tables, nodeId: ComputeNodeId, state: ConfigState): StateChanges {
  checkName(tables, { Node: nodeId });
  const nodesBefore = tables.nodes.size;
  const changed = tables.nodes.setState(tables.nodes.ensure(nodeId), state);
  return changed || tables.nodes.size > nodesBefore
    ? { staleOverlays: NO_VCLUSTERS, nodeState: nodeId }
    : NO_CHANGES;
}

export function setOverlay(tables: Tables, overlay: BootOverlay): StateChanges {
  const { vcluster_id, version, checksum, raw_size_bytes } = overlay;
  if (tables.featureLevel >= RULES_WITH_LEVELS && tables.rules === 0)
    throw new JournalStateError('overlayVersion', 'overlay: was built before the feature level was raised');
  const data = checkOverlay(tables, overlay);
  tables.overlays.set({ vcluster_id, version, data, checksum, raw_size_bytes });
  return { staleOverlays: NO_VCLUSTERS, overlay: vcluster_id };
}

/**
 * J5: checks the checksum. The version must not decrease, and must not exceed the newest sequence. Returns the data.
 */
export function checkOverlay(tables: Tables, overlay: BootOverlay): Uint8Array {
  const { vcluster_id, checksum } = overlay;
  if (base64DecodedLength(overlay.data) > OVERLAY_SIZE_BYTES_MAX) {
    const limit = `${String(OVERLAY_SIZE_BYTES_MAX)} bytes`;
    throw new JournalStateError(
      'overlayTooLarge',
      `overlay.data: of vcluster ${vcluster_id} may have at most ${limit}`,
    );
  }
  const data = decodeBase64(overlay.data);
  if (data === undefined)
    return refuse('overlay.data', 'base64 with padding and without white space', overlay.data);
  const actual = formatHash(tables.sha256(data));
  if (checksum !== actual) {
    throw new JournalStateError(
      'overlayChecksum',
      `overlay.checksum: is ${checksum}, but that of the data is ${actual}`,
    );
  }
  checkOverlayVersion(tables, vcluster_id, overlay.version);
  return data;
}

function checkOverlayVersion(tables: Tables, vclusterId: VClusterId, version: number): void {
  const latest = tables.vclusterVersion(vclusterId);
  if (latest === undefined || version > latest) {
    const known =
      latest === undefined
        ? 'no entry concerns it'
        : `the latest entry that concerns it is ${String(latest)}`;
    const what = `version ${String(version)} of vcluster ${vclusterId} is ahead of the journal: ${known}`;
    throw new JournalStateError('overlayVersion', `overlay.version: ${what}`);
  }
  const stored = tables.overlays.get(vclusterId);
  if (stored !== undefined && version < stored.version) {
    const what = `would go back from ${String(stored.version)} to ${String(version)}`;
    throw new JournalStateError('overlayVersion', `overlay.version: of vcluster ${vclusterId} ${what}`);
  }
}

export function recordOperation(tables: Tables, operation: NewAdminOperation): StateChanges {
  if (isRecorded(tables, operation)) return NO_CHANGES;
  checkHistory(tables, operation.author);
  const recorded = tables.operations.append(operation, tables.clock);
  tables.history.add(payerOf(operation.author), tables.clock, tables.operations.segments.newestSizeBytes);
  return { staleOverlays: NO_VCLUSTERS, operation: recorded };
}

/** Returns true if the log already contains this operation. Throws if it contains another one with this ID. */
function isRecorded(tables: Tables, operation: NewAdminOperation): boolean {
  const recorded = tables.operations.find(operation.operation_id);
  if (recorded === undefined) return false;
  if (sameOperation(recorded, operation)) return true;
  const where = `at ${String(recorded.audit_sequence)} in the audit log`;
  throw new JournalStateError(
    'duplicateOperation',
    `operation.operation_id: another operation has this id, ${where}`,
  );
}

export function checkOperation(tables: Tables, operation: NewAdminOperation): void {
  if (!isRecorded(tables, operation)) checkHistory(tables, operation.author);
}

export function moveCursor(tables: Tables, cursor: ExportCursor): StateChanges {
  checkCursor(tables, cursor);
  return tables.cursors.move(cursor) ? { staleOverlays: NO_VCLUSTERS, cursor: cursor.name } : NO_CHANGES;
}

export function checkCursor(
  { cursors, entries, operations }: Tables,
  { name, next_sequence }: ExportCursor,
): void {
  const { length } = name === AUDIT_CURSOR ? operations : entries;
  if (next_sequence > length) {
    refuse('cursor.next_sequence', `at most ${String(length)}, the number of entries`, next_sequence);
  }
  if (cursors.get(name) === undefined && cursors.size >= CURSORS_MAX) {
    throw new JournalStateError(
      'tooLarge',
      `cursor.name: ${name} would be one more than the ${String(CURSORS_MAX)} cursors that a journal keeps`,
    );
  }
}
