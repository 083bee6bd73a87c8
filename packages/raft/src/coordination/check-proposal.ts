/** The leader keeps entries out of the log that are no commands, or that would stop a member or a client. */
import { RaftError } from '@pact-journal/raft-core';
import { decodeProposal } from '../proposal-filter.ts';
import { SETS } from './state/commands.ts';
import type { Command } from './state/commands.ts';
import { TOO_DEEP } from './state/json-text.ts';
import { isTooDeep, parseCommand } from './state/parse-command.ts';

const decoder = new TextDecoder();

/** Returns the entry, or throws `invalidArgument`. `level` is in effect, and all members can apply `commonLevel`. */
export function checkProposal(entry: Uint8Array, level: number, commonLevel: () => number): Uint8Array {
  const proposal = decodeProposal(entry);
  const json = decoder.decode(proposal?.data ?? entry);
  if (proposal?.sender.startsWith('raft/') === true) return refuse('its sender is reserved');
  // From level 3 on, each member refuses malformed writes by itself.
  const command: Command | undefined =
    level >= 3 && json.startsWith(SETS) ? { type: 'sets', sets: [] } : parseCommand(json);
  if (command === undefined) return refuse('it is not a command for locks, maps or jobs');
  if (isTooDeep(json, command)) return refuse(TOO_DEEP);
  if (command.type === 'sets' && level < 3)
    throw new RaftError('notCommitted', 'proposing a change: the leader has not applied level 3');
  if (command.type === 'raise' && command.level > commonLevel())
    return refuse(`not all members can apply level ${command.level}`);
  return entry;
}

function refuse(problem: string): never {
  throw new RaftError('invalidArgument', `proposing a change: ${problem}`);
}
