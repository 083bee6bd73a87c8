import type { Entry } from '@pact-journal/raft-core';
import { LEVEL_NEWEST, NO_CHANGE } from '../coordination/state/commands.ts';
import type { Command } from '../coordination/state/commands.ts';
import type { Outcome } from '../coordination/state/coordination-state.ts';
import { decodeProposal, encodeProposal } from '../proposal-filter.ts';

/** A client that is further behind fetches the state again. */
const ENTRIES_MAX = 20_000;

/** Returns the commands of an older level with the same effect. The first one gives the answer. */
function translate(
  command: Command,
  { answer, answers, changes }: Outcome,
  level: number,
): readonly Command[] {
  if (command.type === 'sets') return command.sets.filter((_, at) => (answers?.[at] ?? 'done') === 'done');
  if (command.type === 'raise' && level > 0) return [{ type: 'raise', level }];
  if (command.type === 'transact' && answer === 'done')
    return command.writes.map(({ key, value }) => ({
      type: 'set',
      map: command.map,
      key,
      value,
      maxBytes: command.maxBytes,
    }));
  if (command.type !== 'end' && command.type !== 'open') return [];
  return [
    command,
    ...changes.flatMap((change): Command[] =>
      change.type === 'written' ? [{ ...change, type: 'set' }] : [],
    ),
  ];
}

/** Keeps the state of clients with older levels equal to the state of the members, by replacing what they would apply wrongly. */
export class OlderClients {
  readonly #outcomes = new Map<number, Outcome>();
  /** `#outcomes` is complete after this index. */
  #knownAfter = 0;
  #withheld = 0;

  /** Records an entry that needs a level. */
  note(index: number, command: Command, outcome: Outcome): void {
    // No older command takes claims back.
    if (command.type === 'claim') return this.forgetUpTo(index);
    const answers = outcome.answers?.every((answer) => answer === 'done') ? [] : (outcome.answers ?? []);
    const isWrite = command.type === 'transact' || command.type === 'sets';
    this.#outcomes.set(index, isWrite ? { ...outcome, answers, changes: [] } : outcome);
    if (this.#outcomes.size > ENTRIES_MAX)
      this.forgetUpTo([...this.#outcomes.keys()][ENTRIES_MAX / 2] ?? index);
  }

  /** Also call it with the index of a restored snapshot, because this process has not applied its entries. */
  forgetUpTo(index: number): void {
    this.#knownAfter = index;
    for (const each of this.#outcomes.keys()) if (each <= index) this.#outcomes.delete(each);
  }

  /** Makes clients fetch the state instead of an entry that can stop earlier versions. */
  withhold(index: number): void {
    this.#withheld = index;
  }

  canContinueAfter(index: number, level: number): boolean {
    return index >= this.#withheld && (level >= LEVEL_NEWEST || index >= this.#knownAfter);
  }

  /** A replaced proposal keeps its number, so that the client also ignores its repetitions. */
  dataOf({ index, data }: Entry, level: number): readonly Uint8Array[] {
    const outcome = this.#outcomes.get(index);
    if (outcome?.level === undefined || outcome.level <= level) return [data];
    const proposal = decodeProposal(data);
    const [first = NO_CHANGE, ...others] = translate(
      JSON.parse(new TextDecoder().decode(proposal?.data ?? data)) as Command,
      outcome,
      level,
    );
    return [first, ...others].map((command, at) =>
      at === 0 && proposal !== undefined
        ? encodeProposal(proposal, JSON.stringify(command))
        : Buffer.from(JSON.stringify(command)),
    );
  }
}
