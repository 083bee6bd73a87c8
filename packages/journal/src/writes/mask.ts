/** Hides the usual forms of passwords in the command lines of audit records. */
import { RECORD_TYPES, type JournalCommand } from '@pact-journal/journal-state';
import { maskPasswords } from '@pact-journal/utilities/internal/text';

/** Returns the same object for a command without a command line. */
export function withoutPasswords(command: JournalCommand): JournalCommand {
  if (command.type === 'RecordOperation')
    return {
      ...command,
      operation: { ...command.operation, detail: maskPasswords(command.operation.detail) },
    };
  if (command.type !== 'AppendEntry' || !RECORD_TYPES.includes(command.entry.entry_type)) return command;
  const { message, policy_ref } = command.entry;
  const masked = {
    ...(message && { message: maskPasswords(message) }),
    policy_ref: policy_ref && maskPasswords(policy_ref),
  };
  return { ...command, entry: { ...command.entry, ...masked } };
}
