/** Asks all kinds for the items and records that a run needs besides the declared ones. */
import type { Bundle } from '../bundle/bundle.ts';
import type { DerivedItem } from '../bundle/derived.ts';
import { KINDS_BY_STAGE } from '../kinds/table.ts';
import type { Scene } from '../scene.ts';

/** Returns true if a kind has added a record. */
export async function recallRecords(scene: Scene): Promise<boolean> {
  let hasAdded = false;
  for (const kind of KINDS_BY_STAGE) if ((await kind.recall?.(scene)) === true) hasAdded = true;
  return hasAdded;
}

export async function derive(scene: Scene): Promise<Bundle> {
  let { bundle } = scene;
  for (const kind of KINDS_BY_STAGE) bundle = kind.join?.({ ...scene, bundle }) ?? bundle;
  for (const kind of KINDS_BY_STAGE) bundle = (await kind.derive?.({ ...scene, bundle })) ?? bundle;
  return bundle;
}

export async function deriveFromResult(scene: Scene): Promise<readonly DerivedItem[]> {
  const items: DerivedItem[] = [];
  for (const kind of KINDS_BY_STAGE) items.push(...((await kind.deriveFromResult?.(scene)) ?? []));
  return items;
}

export const arrange = (scene: Scene): Bundle =>
  KINDS_BY_STAGE.reduce((bundle, kind) => kind.arrange?.({ ...scene, bundle }) ?? bundle, scene.bundle);
