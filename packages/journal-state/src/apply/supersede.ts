/** Records what a command takes from the uncommitted rollouts. These entries follow the command's own one. */
import { encodeBase64 } from '../base64.ts';
import { isAccount } from '../moment/fields.ts';
import { hiddenItems, ItemMerge, startingValue } from '../moment/item-merge.ts';
import { hasKey, placesIn } from '../intent/remaining-values.ts';
import { arrivalOf, replacementsBy, type Replacement } from '../intent/replacements.ts';
import { Moment } from '../moment/moment.ts';
import { parseChange } from '../parse/change.ts';
import { RULES_FOR_OPEN_CHANGES } from '../parse/rules.ts';
import { rolloutName } from '../parse/step-in.ts';
import { SYSTEM_IDENTITY } from '../policy/system.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ConfigEntry, DeltaItem, JournalCommand, StateDelta } from '../types.ts';
import { appendSpecial } from './append.ts';
import { addContent } from './content.ts';
import type { ApplyOutcome } from './outcome.ts';
import { NOTE, stepRollout } from './rollout.ts';

/** The number of combinations doubles with each open rollout of one account. A node with more of them gets the newest one's item. */
const JOINED_MAX = 6;

/** Returns true if the command replaces what it overlaps. A queued rollout waits instead. */
export function isSuperseding(tables: Tables, command: JournalCommand): boolean {
  if (!('supersedes' in command)) return false;
  const isRequest = command.type === 'DecideApproval' && tables.approvals.get(command.pending) !== undefined;
  const mark = isRequest ? tables.entries.get(command.pending).rollout : undefined;
  const plan = 'rollout' in command ? command.rollout : mark?.step === 'start' ? mark.plan : undefined;
  return plan?.rolling?.queue !== true;
}

/** Call this after each command. */
export function supersede(
  tables: Tables,
  command: JournalCommand,
  { changes: { entry } }: ApplyOutcome,
): void {
  if (entry === undefined || entry.proposal !== undefined || tables.rollouts.active.size === 0) return;
  const isCompletion = entry.rollout?.step === 'complete' && tables.rules >= RULES_FOR_OPEN_CHANGES;
  if (!tables.supersedes && !isCompletion) return;
  const [merge, arrival] = [
    new ItemMerge(tables),
    arrivalOf(tables, entry, entry.sequence, askedBy(tables, command)),
  ];
  const replacements = replacementsBy(tables, merge, entry, arrival);
  storeContents(tables, merge, entry);
  for (const replacement of replacements) record(tables, replacement, entry);
  joinAccounts(tables, merge, arrival.change);
  storeContents(tables, merge, entry);
}

function askedBy({ entries }: Tables, command: JournalCommand): StateDelta | null {
  if (command.type === 'DecideApproval') return entries.get(command.pending).state_delta;
  return command.type === 'AppendEntry' ? command.entry.state_delta : null;
}

/** The messages name no item, because the readers of the two changes can differ. */
function record(
  tables: Tables,
  { cause, kept, names, rest, rollout: { id } }: Replacement,
  newer: ConfigEntry,
): void {
  const [author, by] = [SYSTEM_IDENTITY, newer.sequence];
  const name = newer.rollout?.step === 'start' ? rolloutName(by) : `entry ${String(by)}`;
  const fields = { by, id, ...(kept && { kept }) };
  if (rest === undefined) {
    const reason = `replaced by ${name}${cause === undefined ? '' : `, because ${cause}`}`;
    stepRollout(tables, { author, rollout: { ...fields, reason, step: 'undo' }, type: 'StepRollout' });
    return;
  }
  const [step, words] =
    names.length > 0
      ? (['replace', 'partly replaced by'] as const)
      : (['rebase', 'continues on top of'] as const);
  appendSpecial(
    tables,
    { ...NOTE, author, message: `${rolloutName(id)}: ${words} ${name}` },
    { change: parseChange(rest), rollout: { ...fields, step } },
  );
}

/** A node can have any combination of the rollouts that change one account, and each combination is another content. */
function joinAccounts(tables: Tables, merge: ItemMerge, change: Change): void {
  const [now, open] = [new Moment(tables), [...tables.rollouts.active.values()]];
  const hasAccounts = change.values.some(({ state_delta }) =>
    state_delta.files.some(({ key }) => isAccount('files', key)),
  );
  for (const rollout of hasAccounts && open.length > 1 ? open : [])
    for (const [place, item] of placesIn(rollout.change)) {
      if (!isAccount(place.kind, place.key) || !hasKey(change, place)) continue;
      for (const others of subsetsOf(hiddenItems(now, place, rollout.id, open).slice(1 - JOINED_MAX)))
        merge.joined(place, startingValue(now, place), others, item);
    }
}

const subsetsOf = (items: readonly DeltaItem[]): readonly (readonly DeltaItem[])[] =>
  items.reduce<(readonly DeltaItem[])[]>(
    (sets, item) => [...sets, [item], ...sets.map((set) => [...set, item])],
    [],
  );

function storeContents(tables: Tables, { contents }: ItemMerge, { author }: ConfigEntry): void {
  for (const [hash, bytes] of contents)
    if (!tables.contents.isErased(hash))
      addContent(tables, {
        author: author.principal,
        data: encodeBase64(bytes),
        hash,
        timestamp: tables.clock,
      });
  contents.clear();
}
