/** The effects that some release did not derive from its declarations. `apply/upgrade.ts` defers them after an upgrade. */
import type { BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import { withDerived } from '../bundle/derived.ts';
import type { Scene } from '../scene.ts';
import { GROUP, MEMBER, SHADOW, USER } from './accounts/items.ts';
import { agingItems } from './accounts/shadow.ts';
import { bootsOtherKernel, hasOldKernelPins, isKernelNamedAfter, KERNEL } from './packages/kernels.ts';
import { isDisklessBoot } from './storage/file-systems.ts';

/** Returns true if some release accepted the item's declaration without deriving the item. The kernel has its own rule. */
export const isLaterAddition = (item: BundleItem): boolean =>
  ['module', 'tmpfile'].includes(item.type) ||
  item.id === 'file-resolver' ||
  SHADOW.read(item)?.column === 'aging' ||
  (USER.read(item) ?? GROUP.read(item) ?? MEMBER.read(item))?.sysusersFile !== undefined;

/** Adds the later additions that a run derives only from its result. */
export const withLateItems = (scene: Scene): Bundle => withDerived(scene.bundle, agingItems(scene));

/** Returns the items that can be overdue because they hide an account of a directory service. Earlier releases kept such accounts. */
export const accountsIn = ({ items }: Bundle): readonly BundleItem[] => [
  ...USER.all(items),
  ...GROUP.all(items),
];

/** Returns the selection of a kernel, if an earlier release has applied its packages without it. */
export const unselectedKernels = (scene: Scene): readonly BundleItem[] =>
  KERNEL.all(scene.bundle.items).filter(({ id }) => !scene.state.records.has(id) && hasOldKernelPins(scene));

/** Returns a way to ask the journal if a commit has named the item again, or undefined if only a changed declaration counts. */
export const renewalCheckOf = (item: BundleItem): typeof isKernelNamedAfter | undefined =>
  item.type === KERNEL.type ? isKernelNamedAfter : undefined;

/** A diskless node forgets its records, so each boot outside a rollout could be an upgrade. Its boot loader can outlast the boot. */
export const mayBeDisklessUpgrade = ({ host, bundle: { header } }: Scene): boolean =>
  header.managesPackages && header.rollout === undefined && isDisklessBoot(host);

export async function findKernelSwitch(scene: Scene): Promise<readonly BundleItem[]> {
  const [item] = KERNEL.all(scene.bundle.items);
  // If the kernels cannot be read, the report of the deferred item names the error.
  return item !== undefined && (await bootsOtherKernel(scene, item).catch(() => true)) ? [item] : [];
}
