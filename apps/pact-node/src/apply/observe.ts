/** Compares items with the node. It changes nothing. */
import type { BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { differenceOf, type Circumstances, type Sight } from '../kinds/kind.ts';
import { kindOf } from '../kinds/table.ts';
import { failedWith, messageOf } from '../messages.ts';
import { groupedBy, type Scene } from '../scene.ts';

export interface ItemFinding extends Circumstances {
  readonly item: BundleItem;
  /** Undefined if the node is as declared. */
  readonly difference: Circumstances['obstacle'] | undefined;
  /** What the kind has seen, for its own methods. */
  readonly sight: Sight<object, unknown>;
}

/** An item that cannot be read has an obstacle, and does not affect the others. */
export async function observe(scene: Scene, items: readonly BundleItem[]): Promise<readonly ItemFinding[]> {
  const findings: ItemFinding[] = [];
  const fail = (item: BundleItem, error: unknown): void => {
    const obstacle = failedWith(messageOf(error));
    findings.push({
      item,
      obstacle,
      difference: obstacle,
      sight: { item, scene, declared: {}, observed: null },
    });
  };
  for (const [kind, ofKind] of groupedBy(items, kindOf)) {
    try {
      const decoded = ofKind.map((item) => kind.format.read(item) ?? item);
      const all = decoded.map((item) => kind.declare(item, scene));
      const read = await kind.observer(scene, all);
      decoded.forEach((item, at) => {
        const declared = all[at] as object;
        try {
          const sight = { item, declared, observed: read(declared, item), scene };
          const isComparable = kind.isComparable?.(scene, item) ?? true;
          const circumstances = kind.circumstances?.(sight);
          const difference =
            circumstances?.obstacle ??
            (isComparable ? differenceOf(kind.fields, declared, sight.observed) : undefined);
          findings.push({ item, sight, difference, ...circumstances });
        } catch (error) {
          fail(item, error);
        }
      });
    } catch (error) {
      for (const item of ofKind) fail(item, error);
    }
  }
  return findings;
}
