/** Compares one key of any kind, and finds what a running node does after its change. */

import {
  fileSpecOf,
  foldersOf,
  mountItems,
  networkOf,
  UNIT_FOLDER,
  unitItems,
  unitOf,
  type Item,
  type ManifestItem,
} from '@pact-journal/boot-files/internal/translation';
import { changeItem, sameDeclared, type Steps } from '@pact-journal/journal-state/internal/config';
import type { EffectiveItem, EntrySeq, NamedKey } from '@pact-journal/journal-state';
import type { ItemEffect } from '@pact-journal/journal-state/internal/effect';
import { fileItem, identityOf, type Reaction, type FileComparer, type SideConfig } from './files.ts';

export interface KeyDifference {
  readonly item: ItemEffect;
  readonly actions: readonly Reaction[];
}

export type Places = readonly [from: SideConfig, to: SideConfig];

export const nameOf = ({ kind, key }: NamedKey): string => `${kind} ${key}`;

/** Returns the key, and the files that it can displace: those in the place of its folders, or of its mask. */
export function withRelated(named: NamedKey): readonly NamedKey[] {
  const { kind, key } = named;
  const paths =
    kind === 'files' ? [...foldersOf([key])] : kind === 'services' ? [`${UNIT_FOLDER}/${unitOf(key)}`] : [];
  return [named, ...paths.map((path) => ({ kind: 'files', key: path }) as const)];
}

/** Returns undefined if the key has the same value and the same result on both sides. */
export function* compareKey(
  files: FileComparer,
  places: Places,
  { kind, key }: NamedKey,
): Steps<KeyDifference | undefined> {
  const [old, now] = places.map(({ config }) => config.item(kind, key));
  const item = sameDeclared(old, now) ? undefined : changeItem(key, old, now);
  const [wasUnwanted, isUnwanted] = places.map(
    ({ config }) => kind === 'packages' && config.origin(kind, key)?.get(kind, key) === 'forbidden',
  );
  if (wasUnwanted !== isUnwanted && now === undefined) {
    const note = isUnwanted ? 'must not be installed' : 'can be installed again';
    return {
      item: {
        kind,
        key,
        previous: old?.value ?? null,
        value: null,
        action: isUnwanted ? 'Remove' : 'Unset',
        note,
      },
      actions: [],
    };
  }
  if (kind !== 'files')
    return item && { item: { kind, ...item }, actions: actionsOf(places, { kind, key }, old, now) };
  const [was, is] = places.map(({ config }) => effective(fileItem(config, key)));
  if (was === undefined && is === undefined) return undefined;
  const change = yield* files.compare(...places, key);
  const shown = item ?? (change && changeItem(key, was, is));
  const commands = change?.details.left_out === undefined ? commandsOf(old, now) : [];
  return (
    shown && {
      item: { kind, ...shown, ...change?.details },
      actions: [...(change?.actions ?? []), ...commands],
    }
  );
}

function commandsOf(old: Item | undefined, now: Item | undefined): readonly Reaction[] {
  const [was, is] = [old && fileSpecOf(old), now && fileSpecOf(now)];
  const commands = { 'as a check': is?.check, 'after the change': is?.run ?? was?.run };
  return Object.entries(commands).flatMap(([when, command]) =>
    command ? { action: 'run', name: `${JSON.stringify(command)} ${when}` } : [],
  );
}

const effective = (item: Item | undefined): EffectiveItem | undefined =>
  item && { ...item, set_by: 0 as EntrySeq };

/** Returns the item for a declaration in the narrowest layer that changes while the value in effect stays. */
export function sameValue([from, to]: Places, { kind, key }: NamedKey): KeyDifference | undefined {
  const [old, now] = [from.config.layers.at(-1), to.config.layers.at(-1)];
  if (old === undefined || now?.differs(old, kind, key) !== true) return undefined;
  const [statement, item] = [now.get(kind, key), to.config.item(kind, key)];
  const action = statement === undefined ? 'Unset' : item === undefined ? 'Remove' : 'Add';
  const spec = item?.spec === undefined ? {} : { spec: item.spec };
  return {
    item: { kind, action, key, previous: null, ...spec, value: item?.value ?? null, same_value: true },
    actions: [],
  };
}

/** Follows `apps/pact-node/src/kinds`. */
function actionsOf(
  places: Places,
  named: NamedKey,
  ...items: readonly (Item | undefined)[]
): readonly Reaction[] {
  const { kind, key } = named;
  const reboot = [{ action: 'reboot', name: nameOf(named) }] as const;
  const translated = (translate: typeof mountItems): readonly (ManifestItem | undefined)[] =>
    items.map((item) => item && translate(new Map([[key, item]])).at(-1));
  if (kind === 'network') {
    const [old, now] = places
      .map(({ config }) => config.items(kind))
      .map((all) => (all.size === 0 ? undefined : networkOf(all).links.find(({ name }) => name === key)));
    return old === now || (old && now && JSON.stringify(old) === JSON.stringify(now)) ? [] : reboot;
  }
  if (kind === 'mounts') {
    const [old, now] = translated(mountItems);
    if (old?.type !== 'mount') return [];
    // Swap stays until a reboot.
    return (now === undefined ? old.unit?.endsWith('.swap') === true : identityOf(old) !== identityOf(now))
      ? reboot
      : [];
  }
  if (kind !== 'services') return [];
  const [old, now] = translated(unitItems).map(
    (unit) => unit && (unit.type === 'unit' && unit.state === 'enabled' ? 'start' : 'stop'),
  );
  return now === undefined || now === old ? [] : [{ action: now, name: unitOf(key) }];
}
