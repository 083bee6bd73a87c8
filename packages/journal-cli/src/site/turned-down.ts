/** Keeps `apply` from committing, without a rollout, the values that the journal or a person has turned down and that the site still has. */
import { formatScope, type DeltaItem } from '@pact-journal/journal-state';
import type { TurnedDown } from '@pact-journal/journal-state/internal/commands';
import {
  accessWords,
  accessLostBy,
  stateWords,
  wantWords,
} from '@pact-journal/journal-state/internal/effect';
import { deltaFrom, itemsIn, nameOfKey, type Plan } from '@pact-journal/site-config/internal/plan';
import { CliError } from '../errors.ts';
import type { ContentCache } from '../output/contents.ts';
import type { DryRun } from './requests.ts';

/** A corrected comment does not make a turned-down edit a new one. */
const COMMENT = /^#(?!!|\d|include)/u;

type Version =
  { readonly value: string | null; readonly spec?: DeltaItem['spec'] | undefined } | null | undefined;

export interface Repetition {
  /** The plan without the turned-down values. */
  readonly rest: Plan;
  /** One text per earlier change, such as `files /etc/motd (global) of change 17, which was reverted`. */
  readonly words: readonly string[];
  /** The options that repeat these changes. */
  readonly flags: string;
  /** The access that the turned-down values remove. */
  readonly access: readonly string[];
}

const versionOf = (item: DeltaItem): Version =>
  item.action === 'Unset' ? undefined : item.action === 'Remove' ? null : item;

const isSame = (a: Version, b: Version): boolean =>
  a && b ? a.value === b.value && attributesOf(a).join() === attributesOf(b).join() : a === b;

const attributesOf = (version: Version): readonly string[] =>
  Object.entries(version?.spec ?? {})
    .map((pair) => JSON.stringify(pair))
    .sort();

/** Splits a version into its attributes, and its value or the lines of its content. Accounts have one field or list item per line. */
function piecesOf(version: Version, { texts }: ContentCache): ReadonlySet<string> {
  if (!version) return new Set();
  const text = texts.get(version.value ?? '') ?? version.value ?? '';
  const lines = text.split('\n').map((line) => line.trim().replace(/,$/u, ''));
  return new Set([...attributesOf(version), ...lines.filter((line) => line !== '' && !COMMENT.test(line))]);
}

/** Returns true if a version has all that an earlier change has done to an item. It can have further edits. */
function hasEdit(version: Version, { base, want }: TurnedDown, contents: ContentCache): boolean {
  if (want.type !== 'item') return false;
  if (!version || !want.value) return version === want.value;
  const before = piecesOf(base, contents);
  const after = piecesOf(want.value, contents);
  const own = piecesOf(version, contents);
  const added = [...after].filter((piece) => !before.has(piece));
  const removed = [...before].filter((piece) => !after.has(piece));
  if (added.length + removed.length === 0) return isSame(version, want.value);
  return added.every((piece) => own.has(piece)) && removed.every((piece) => !own.has(piece));
}

const hashesIn = (versions: readonly Version[]): readonly string[] =>
  versions.flatMap((version) => version?.value ?? []);

/** Splits a plan into what it repeats, and the rest. */
class RepeatedValues {
  readonly found = new Map<TurnedDown, DeltaItem | undefined>();
  readonly #byName = new Map<string, TurnedDown[]>();
  readonly #allowed: readonly number[];
  readonly #contents: ContentCache;

  constructor(earlier: readonly TurnedDown[], allowed: readonly number[], contents: ContentCache) {
    this.#allowed = allowed;
    this.#contents = contents;
    for (const each of earlier) {
      const { want } = each;
      const name =
        want.type === 'item'
          ? `${formatScope(want.place.scope)} ${nameOfKey(want.place.kind, want.place.key)}`
          : wantWords(want);
      this.#byName.set(name, [...(this.#byName.get(name) ?? []), each]);
    }
  }

  rest({ groups, moves, parts, policies }: Plan): Plan {
    const ownParts = parts.flatMap(({ scope, delta }) => {
      const items = itemsIn(delta).filter(({ item, kind }) =>
        this.#isNew(
          `${formatScope(scope)} ${nameOfKey(kind, item.key)}`,
          (each) => this.#repeats(item, each),
          item,
        ),
      );
      return items.length === 0 ? [] : { scope, delta: deltaFrom(items) };
    });
    const ownGroups = groups.filter(({ name, nodes }) =>
      this.#isNew(
        `group ${name}`,
        ({ want }) => want.type === 'group' && String(want.value.nodes) === String(nodes),
      ),
    );
    const ownMoves = moves.flatMap((move) => {
      const nodes = move.nodes.filter((id) =>
        this.#isNew(`node ${id}`, ({ want }) => want.value === move.to),
      );
      return nodes.length === 0 ? [] : { ...move, nodes };
    });
    const ownPolicies = policies?.flatMap(({ fields, vcluster_id }) => {
      const left = Object.entries(fields).filter(([field, value]) =>
        this.#isNew(
          `policy ${field} (vcluster ${vcluster_id})`,
          ({ want }) => want.value === JSON.stringify(value),
        ),
      );
      return left.length === 0 ? [] : { fields: Object.fromEntries(left), vcluster_id };
    });
    return {
      groups: ownGroups,
      moves: ownMoves,
      parts: ownParts,
      ...(ownPolicies && { policies: ownPolicies }),
    };
  }

  /** A correction that has passed its rollout can contain the same edit, which is then no longer turned down. */
  #repeats(item: DeltaItem, earlier: TurnedDown): boolean {
    if (earlier.want.type === 'item' && isSame(versionOf(item), earlier.want.value)) return true;
    return (
      hasEdit(versionOf(item), earlier, this.#contents) && !hasEdit(earlier.present, earlier, this.#contents)
    );
  }

  #isNew(name: string, isRepeated: (earlier: TurnedDown) => boolean, item?: DeltaItem): boolean {
    const repeated = this.#byName.get(name)?.filter(isRepeated) ?? [];
    const newest = repeated.at(-1);
    if (newest === undefined || repeated.some(({ change }) => this.#allowed.includes(change))) return true;
    this.found.set(newest, item);
    return false;
  }
}

/**
 * Returns what a plan with complete items would repeat, or undefined if it repeats nothing.
 * `allowed`: the changes that the user has asked to repeat.
 */
export async function repetitionIn(
  plan: Plan,
  earlier: readonly TurnedDown[],
  allowed: readonly (number | 'all')[],
  contents: ContentCache,
): Promise<Repetition | undefined> {
  if (earlier.length === 0 || allowed.includes('all')) return undefined;
  const files = earlier.flatMap(({ base, present, want }) =>
    want.type === 'item' && want.place.kind === 'files' ? [base, present, want.value] : [],
  );
  const paths = new Set(earlier.flatMap(({ want }) => (want.type === 'item' ? want.place.key : [])));
  const planned = plan.parts.flatMap(({ delta }) => delta.files.filter(({ key }) => paths.has(key)));
  await contents.load(hashesIn([...files, ...planned]));
  const repeated = new RepeatedValues(earlier, allowed.map(Number), contents);
  const rest = repeated.rest(plan);
  if (repeated.found.size === 0) return undefined;

  const byChange = new Map<number, TurnedDown[]>();
  for (const each of repeated.found.keys())
    byChange.set(each.change, [...(byChange.get(each.change) ?? []), each]);
  const textOf = (version: Version): string | null | undefined =>
    version?.value ? (contents.texts.get(version.value) ?? undefined) : null;
  return {
    rest,
    words: Array.from(byChange, ([change, values]) => {
      const names = accessWords(values.map(({ want }) => wantWords(want)));
      return `${names} of change ${String(change)}, which was ${stateWords(values[0]?.state ?? '')}`;
    }),
    flags: Array.from(byChange.keys(), (change) => `--repeat ${String(change)}`).join(' '),
    access: [...repeated.found].flatMap(([{ present, want }, item]) =>
      item && want.type === 'item' && want.place.kind === 'files'
        ? accessLostBy(item.key, textOf(present), textOf(versionOf(item)))
        : [],
    ),
  };
}

export const repetitionWarnings = (
  repetition: Repetition | undefined,
  isLeftOut: boolean,
): readonly string[] =>
  (repetition?.words ?? []).map((words) =>
    isLeftOut
      ? `--now leaves out ${words}: correct or revert it in the site, or pass ${repetition?.flags ?? ''}`
      : `this tries ${words}, again`,
  );

export const hasRest = ({ rest }: Repetition): boolean =>
  rest.parts.length + rest.groups.length + rest.moves.length + (rest.policies?.length ?? 0) > 0;

/** Throws if `--now` leaves nothing to commit. */
export function checkRest(repetition: Repetition): void {
  if (hasRest(repetition)) return;
  const { flags, words } = repetition;
  throw new CliError(
    'refused',
    `--now would only commit ${words.join('; and ')}: correct or revert it in the site, or pass ${flags}`,
  );
}

/** Throws if a repetition would take effect at once even without `--now`, for example because no node is running. */
export function checkRolledOut(
  { flags, words }: Repetition,
  { containedIn, isWaiting, rollout }: DryRun,
): void {
  if (isWaiting || (rollout ?? containedIn) !== undefined) return;
  throw new CliError(
    'refused',
    `this would commit ${words.join('; and ')}, without a rollout: pass --now to leave that out, or ${flags} to commit it`,
  );
}

/** The rest is committed by now, but a lock that was left out must not look like a success. */
export function checkNoAccessLeftOut({ access, flags }: Repetition): void {
  if (access.length === 0) return;
  throw new CliError(
    'failed',
    `this access was not removed, because --now has left it out: ${accessWords(access)}. Remove it with "set" and --now, or pass ${flags}`,
  );
}
