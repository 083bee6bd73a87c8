/** Recognizes the commands that need version 5 of the rules. */
import { inherits } from '../config/interface.ts';
import { hasSiteFields } from '../parse/file-spec.ts';
import type { JournalCommand } from '../types.ts';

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
