/** Recognizes the commands that need version 5 of the rules. */
import { inherits } from '../config/interface.ts';
import type { JournalCommand } from '../types.ts';

/** Returns what a command does that older members would refuse or misread, or undefined. */
export function addedInVersion5(command: JournalCommand): string | undefined {
  if (command.type === 'CommitChange') return 'commit a change of several scopes, or of a group';
  const delta = command.type === 'AppendEntry' ? command.entry.state_delta : null;
  return delta?.network.some(({ value }) => inherits(value)) === true
    ? 'inherit the attributes of an interface'
    : undefined;
}
