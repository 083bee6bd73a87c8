/** What files and directories have in common. */
import type { Stats } from 'node:fs';
import type { Scene } from '../../scene.ts';
import { statOf } from '../../system/files.ts';
import { unless, type Comparisons } from '../kind.ts';
import { findMislabeled } from './labels.ts';
import { findOwners, unknownOwner, type OwnerIds } from './owners.ts';

export const CHANGED = 'changed on the node';

export interface OwnedPath {
  readonly path: string;
  readonly mode: number;
  readonly owner: string;
}

export interface PathFacts {
  readonly stat: Stats | undefined;
  /** Of the declared owner. */
  readonly ids: OwnerIds | undefined;
  readonly isMislabeled: boolean;
}

export async function pathObserver(
  scene: Scene,
  all: readonly OwnedPath[],
): Promise<(declared: OwnedPath) => PathFacts> {
  const owners = await findOwners(
    scene.host,
    all.map(({ owner }) => owner),
  );
  const mislabeled = await findMislabeled(scene, all);
  return ({ path, owner }) => ({
    stat: statOf(scene.host.root + path),
    ids: owners.get(owner),
    isMislabeled: mislabeled.has(path),
  });
}

export const ATTRIBUTE_FIELDS: Comparisons<Omit<OwnedPath, 'path'>, PathFacts> = {
  owner: (owner, { stat, ids }) =>
    ids === undefined ? unknownOwner(owner) : unless(stat?.uid === ids.uid && stat.gid === ids.gid, CHANGED),
  mode: (mode, { stat, isMislabeled }) =>
    unless(((stat?.mode ?? 0) & 0o7777) === mode, CHANGED) ??
    unless(!isMislabeled, 'has another SELinux label'),
};
