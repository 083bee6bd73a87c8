/** Recognizes the parts of commands that several rules concern. */
import type { JournalCommand, NewConfigEntry, StateDelta } from '../types.ts';
import { isNodeList } from './scope.ts';

/** This cursor counts audit records instead of entries. @internal */
export const AUDIT_CURSOR = 'loki-audit';

/** Returns the values that a command declares. @internal */
export function deltasOf(command: JournalCommand): readonly StateDelta[] {
  if (command.type === 'CommitChange') return command.change.values.map(({ state_delta }) => state_delta);
  return command.type === 'AppendEntry' && command.entry.state_delta ? [command.entry.state_delta] : [];
}

/** Only the journal itself records one change of hardware for several nodes. */
export const isSharedCapabilityChange = ({ author, entry_type, scope }: NewConfigEntry): boolean =>
  entry_type === 'CapabilityChange' && author.principal === 'system:journal' && isNodeList(scope);
