/** Applies the validator to a command, with the nodes and the contents of a journal. */
import { parseCommand } from '../apply/commands.ts';
import { isJournalStateError } from '../errors.ts';
import { validationSteps, type ItemVerdict } from '../items/validate.ts';
import { mistakeInNodeNames } from '../parse/node-names.ts';
import type { SecretQueries } from './secrets.ts';
import { toEnd } from '../steps.ts';
import type { ComputeNodeId, JournalCommand, NewConfigEntry } from '../types.ts';

interface Journal {
  readonly secrets: SecretQueries;
  nodeState(nodeId: ComputeNodeId): unknown;
  wholeEntry(entry: NewConfigEntry): NewConfigEntry;
}

export function verdictOnCommand(journal: Journal, given: JournalCommand): ItemVerdict {
  try {
    const command = parseCommand(given);
    const mistake = mistakeInNodeNames(command, (name) => journal.nodeState(name) !== undefined);
    if (mistake !== undefined) return { mistake, warnings: [] };
    if (command.type === 'CommitChange')
      return toEnd(validationSteps(command, journal.secrets.contentsFor(command.author)));
    if (command.type === 'AppendEntry') {
      const entry = journal.wholeEntry(command.entry);
      return toEnd(validationSteps({ entry }, journal.secrets.contentsFor(entry.author)));
    }
  } catch (error) {
    // `apply` refuses such a command.
    if (!isJournalStateError(error)) throw error;
  }
  return { warnings: [] };
}
