/** Finds the parts of a command that need a newer version of the rules. */
import { base64DecodedLength } from '../base64.ts';
import {
  DELTA_KINDS,
  type DeltaItem,
  type JournalCommand,
  type NewConfigEntry,
  type StateDelta,
} from '../types.ts';
import { restoredKeys } from './delta.ts';
import { hasManagedFields, hasSiteFields } from './file-spec.ts';
import { inherits } from './interface.ts';
import { nodeSetOf } from './node-set.ts';
import { usesReboots } from './rollout.ts';
import { RULES_FOR_LARGE_SITES } from './rules.ts';
import { isNodeList } from './scope.ts';
import { longListIn, sizeLimits } from './sizes.ts';

/** This cursor counts audit records instead of entries. @internal */
export const AUDIT_CURSOR = 'loki-audit';

/** Returns true if the command changes several nodes at once. Such commands need version 3 of the rules. */
export function isForSeveralNodes(command: JournalCommand): boolean {
  return (
    command.type === 'AssignNodes' || (command.type === 'AppendEntry' && isNodeList(command.entry.scope))
  );
}

/** Returns what a command does that also needs version 3 of the rules, or undefined for other commands. */
export function addedInVersion3(command: JournalCommand): string | undefined {
  if (command.type === 'SetGroup') return 'store groups of nodes';
  if (command.type === 'StoreContent') return 'store the contents of files';
  if (command.type === 'ReportNodes') return 'store the reports of nodes';
  if (isReported(command)) return 'name the node that reports what its author did';
  if (isForRegistry(command)) return 'store the registry of nodes';
  if (command.type === 'AppendEntry' && command.entry.state_delta?.files.some(hasTemplate) === true)
    return 'use templates';
  if (command.type === 'AppendEntry' && hasIfMissing(command.entry.state_delta))
    return 'set a value only if it is missing';
  const isRollback = command.type === 'AppendEntry' && command.entry.entry_type === 'Rollback';
  if (isRollback && restoredKeys(command.entry.state_delta) !== undefined) return 'restore single keys';
  const removes =
    (command.type === 'AssignNode' || command.type === 'AssignNodes') && command.remove === true;
  return removes ? 'remove nodes' : undefined;
}

const REGISTRY_COMMANDS: readonly JournalCommand['type'][] = [
  'RegisterNode',
  'RevokeNode',
  'EnrollNode',
  'RenewCertificate',
  'MarkNodes',
  'PublishAuthority',
];

const isForRegistry = (command: JournalCommand): boolean =>
  REGISTRY_COMMANDS.includes(command.type) ||
  (command.type === 'RecordOperation' && command.operation.operation_type === 'Enrollment');

const isReported = (command: JournalCommand): boolean =>
  (command.type === 'AppendEntry' && command.entry.author.reported_by !== undefined) ||
  (command.type === 'RecordOperation' && command.operation.author.reported_by !== undefined);

const hasIfMissing = (delta: StateDelta | null): boolean =>
  delta !== null && DELTA_KINDS.some((kind) => delta[kind].some(({ if_missing }) => if_missing === true));

const hasTemplate = ({ spec, previous_spec }: DeltaItem): boolean =>
  (spec !== undefined && 'template' in spec) || (previous_spec !== undefined && 'template' in previous_spec);

/** Returns what a command does that older members would refuse or misread, or undefined. */
export function addedInVersion5(command: JournalCommand): string | undefined {
  if (command.type === 'CommitChange') return 'commit a change of several scopes, or of a group';
  const delta = command.type === 'AppendEntry' ? command.entry.state_delta : null;
  if (delta?.files.some(hasSiteFields) === true)
    return 'use Liquid templates, lists as variables, links, directories, absent files, or units to reload';
  return delta?.network.some(({ value }) => inherits(value)) === true
    ? 'inherit the attributes of an interface'
    : undefined;
}

/** Returns what a command does that needs version 7 of the rules, or undefined. @internal */
export function addedInVersion7(command: JournalCommand): string | undefined {
  if (command.type === 'ArchiveOperations') return 'archive audit records';
  if (command.type === 'RevokeUser') return 'revoke the certificates of a user';
  if (command.type === 'EraseContent') return 'erase a content';
  if (command.type === 'SetSecretKey' || command.type === 'ResealContents') return 'encrypt secrets';
  if (command.type === 'RecordOperation' && nodeSetOf(command.operation.scope) !== undefined)
    return 'record one operation for several nodes';
  const { contentBytes, listedNodes } = sizeLimits(RULES_FOR_LARGE_SITES);
  if (longListIn(command, RULES_FOR_LARGE_SITES) !== undefined)
    return `change more than ${String(listedNodes)} nodes at once`;
  if (command.type !== 'StoreContent') return undefined;
  if (command.sealed !== undefined) return 'encrypt secrets';
  return base64DecodedLength(command.data) > contentBytes
    ? `store a file of more than ${String(contentBytes)} bytes`
    : undefined;
}

/** Returns the values that a command declares. @internal */
export function deltasOf(command: JournalCommand): readonly StateDelta[] {
  if (command.type === 'CommitChange') return command.change.values.map(({ state_delta }) => state_delta);
  return command.type === 'AppendEntry' && command.entry.state_delta ? [command.entry.state_delta] : [];
}

/** Only the journal itself records one change of hardware for several nodes. */
export const isSharedCapabilityChange = ({ author, entry_type, scope }: NewConfigEntry): boolean =>
  entry_type === 'CapabilityChange' && author.principal === 'system:journal' && isNodeList(scope);

/** Returns what a command does that needs version 10 of the rules, or undefined. @internal */
export function addedInVersion10(command: JournalCommand): string | undefined {
  if (command.type === 'AppendEntry' && isSharedCapabilityChange(command.entry))
    return 'record the hardware of several nodes';
  if (usesReboots(command)) return 'reboot nodes';
  if (command.type === 'SetPolicy' && command.policy.manage_packages) return 'manage packages';
  if (command.type === 'RecordActivity') return 'store the records of nodes';
  if (command.type === 'MoveCursor' && command.cursor.name === AUDIT_CURSOR) return 'export audit records';
  if (command.type === 'SetPolicy' && command.policy.record_sessions) return 'record sessions';
  if (deltasOf(command).some(({ files }) => files.some(hasManagedFields)))
    return 'use checks, commands, edits of files, or purged directories';
  return undefined;
}
