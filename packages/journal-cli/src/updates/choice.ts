/** Chooses the versions that one virtual cluster adopts. It never compares versions, so the time of a report decides. */
import type {
  AdoptedUpdates,
  ListedUpdate,
  PackageGroup,
  UpdateGroup,
} from '@pact-journal/boot-files/internal/protocol';
import { CliError } from '../errors.ts';

export interface Choice extends ListedUpdate {
  readonly system: string;
}

interface Offer {
  readonly choice: Choice;
  readonly atMs: number;
}

const keyOf = ({ system, name }: Pick<Choice, 'name' | 'system'>): string => `${system} ${name}`;

/** The freshest report gives the version. One node is enough to need a reboot, or to have no way back. */
function offersIn(groups: readonly UpdateGroup[]): ReadonlyMap<string, Offer> {
  const offers = new Map<string, Offer>();
  const timeOf = ({ newest_report = '' }: UpdateGroup): number => Date.parse(newest_report);
  for (const group of groups.filter(({ state }) => state !== 'unknown').sort((a, b) => timeOf(a) - timeOf(b)))
    for (const update of group.pending.filter(({ held_by }) => held_by === undefined)) {
      const choice = { ...update, system: group.system ?? '' };
      const earlier = offers.get(keyOf(choice))?.choice;
      if (earlier?.needs_reboot === true) choice.needs_reboot = true;
      if (earlier?.irreversible === true) choice.irreversible = true;
      offers.set(keyOf(choice), { choice, atMs: timeOf(group) });
    }
  return offers;
}

/** Returns the pending updates that are not adopted yet. A report from before an adoption never replaces its version. */
export function pendingChoices(groups: readonly UpdateGroup[], present: AdoptedUpdates): readonly Choice[] {
  const lines = new Map(present.versions.map((line) => [keyOf(line), line]));
  return [...offersIn(groups)].flatMap(([key, { choice, atMs }]) => {
    const line = lines.get(key);
    return line && (line.version === choice.version || atMs <= Date.parse(line.adoption)) ? [] : choice;
  });
}

/** A pin can leave out the epoch and the release. Without them, a manager would take the version for an older one. */
function completed(name: string, wanted: string, reported: readonly string[]): string {
  const formsOf = (version: string): readonly string[] =>
    [version, version.replace(/^\d+:/u, '')].flatMap((each) => [each, each.replace(/-[^-]*$/u, '')]);
  const [match, other] = new Set(reported.filter((version) => formsOf(version).includes(wanted)));
  if (match !== undefined && other === undefined) return match;
  const fuller = reported.find((each) =>
    [':', '-'].some((sign) => each.includes(sign) && !wanted.includes(sign)),
  );
  if (fuller === undefined || reported.includes(wanted)) return wanted;
  throw new CliError(
    'refused',
    `${name}=${wanted}: expected the whole version with its epoch and release, as in ${fuller}`,
  );
}

/** `holders`: the nodes that have a named package, each with the version to adopt. */
export function namedChoices(
  holders: readonly (PackageGroup & { readonly wanted: string })[],
  groups: readonly UpdateGroup[],
  present: AdoptedUpdates,
): readonly Choice[] {
  const [offers, choices] = [offersIn(groups), new Map<string, Choice>()];
  for (const { system = '', name, version: from, wanted } of holders) {
    const key = keyOf({ system, name });
    const version = completed(name, wanted, [
      ...holders.flatMap((each) =>
        each.system === system && each.name === name ? (each.version?.split(',') ?? []) : [],
      ),
      ...[offers.get(key)?.choice.version ?? []].flat(),
    ]);
    if (from === version && choices.has(key)) continue;
    const { needs_reboot, irreversible } = (from === version ? undefined : offers.get(key)?.choice) ?? {};
    choices.set(key, { system, name, from, version, needs_reboot, irreversible });
  }
  for (const line of present.versions)
    if (choices.get(keyOf(line))?.version === line.version) choices.delete(keyOf(line));
  return [...choices.values()];
}

/** Earlier lines stay, because a diskless node needs them at each boot. */
export function withChoices(
  present: AdoptedUpdates,
  choices: readonly Choice[],
  adoption: string,
): AdoptedUpdates {
  const lines = [...present.versions, ...choices.map((choice) => ({ ...choice, adoption }))];
  return {
    adoptions: [...present.adoptions, adoption],
    versions: [...new Map(lines.map((line) => [keyOf(line), line])).values()],
  };
}
