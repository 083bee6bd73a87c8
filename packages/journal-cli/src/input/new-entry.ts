/** Checks entries before the command sends them. */
import {
  parseNewEntry,
  type Identity,
  type NewConfigEntry,
  type StateDelta,
} from '@pact-journal/journal-state';
import { CliError } from '../errors.ts';

interface OptionValue {
  readonly option: string;
  readonly value: string | null | undefined;
}

/** Returns the option that sets a field of the entry, and its value. */
function optionOf(entry: NewConfigEntry, field: string): OptionValue | undefined {
  switch (field) {
    case 'message':
      return { option: '--message', value: entry.message };
    case 'emergency_reason':
      return { option: '--message', value: entry.emergency_reason };
    case 'author.principal':
      return { option: '--author', value: entry.author.principal };
    case 'author.role':
      return { option: '--role', value: entry.author.role };
    case 'scope.VCluster':
      return {
        option: '--vcluster',
        value: entry.scope !== 'Global' && 'VCluster' in entry.scope ? entry.scope.VCluster : undefined,
      };
    case 'scope.Node':
      return {
        option: '--node',
        value: entry.scope !== 'Global' && 'Node' in entry.scope ? entry.scope.Node : undefined,
      };
    default:
      return undefined;
  }
}

/** Returns the normalized entry. Errors name the option, the value and the limit. */
export function checkedEntry(entry: NewConfigEntry): NewConfigEntry {
  try {
    return parseNewEntry(entry);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const field = /^[\w.]+(?=: )/u.exec(reason)?.[0] ?? '';
    const from = optionOf(entry, field);
    if (from === undefined) throw new CliError('usage', reason, { cause: error });
    const tooLarge = error instanceof Error && 'code' in error && error.code === 'tooLarge';
    const size = tooLarge ? ` (it has ${String(Buffer.byteLength(from.value ?? ''))} bytes)` : '';
    throw new CliError('usage', `${from.option}${reason.slice(field.length)}${size}`, { cause: error });
  }
}

export interface Commit {
  readonly scope: NewConfigEntry['scope'];
  readonly delta: StateDelta;
  readonly author: Identity;
  readonly message: string | undefined;
}

/** Returns a checked Commit entry. */
export function commitEntry({ scope, delta, author, message }: Commit): NewConfigEntry {
  return checkedEntry({
    entry_type: 'Commit',
    scope,
    author,
    parent: null,
    state_delta: delta,
    policy_ref: null,
    ttl_seconds: null,
    emergency_reason: null,
    ...(message === undefined ? {} : { message }),
  });
}
