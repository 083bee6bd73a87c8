/** The leader keeps entries out of the log that would stop a member or a client of an earlier version. */
import { RaftError } from '@pact-journal/raft-core';
import { decodeProposal, VERSION_SENDER } from '../proposal-filter.ts';
import { TOO_DEEP } from './state/json-text.ts';
import { isTooDeep, parseCommand } from './state/parse-command.ts';

const decoder = new TextDecoder();

/** Returns the entry, or throws `invalidArgument`. `commonLevel` returns the highest level that all members can apply. */
export function checkProposal(entry: Uint8Array, commonLevel: () => number): Uint8Array {
  const proposal = decodeProposal(entry);
  const json = decoder.decode(proposal?.data ?? entry);
  const command = proposal?.sender === VERSION_SENDER ? undefined : parseCommand(json);
  if (command === undefined) return refuse('it is not a command for locks, maps or jobs');
  if (isTooDeep(json, command)) return refuse(TOO_DEEP);
  if (command.type === 'raise' && command.level > commonLevel())
    return refuse(`not all members can apply level ${command.level}`);
  return entry;
}

function refuse(problem: string): never {
  throw new RaftError('invalidArgument', `proposing a change: ${problem}`);
}
