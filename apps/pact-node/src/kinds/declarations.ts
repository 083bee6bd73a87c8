/** The lines of mounts and interfaces have only some of their fields. The record of delivered files has all of them. */
import { FILE } from '@pact-journal/boot-files/internal/protocol';
import type { Item } from '@pact-journal/boot-files/internal/translation';
import { isDeliveryRecord, type Bundle } from '../bundle/bundle.ts';
import { cached } from '../scene.ts';

interface Delivery extends Item {
  readonly path: string;
  readonly sha256: string;
  readonly kind: 'mounts' | 'network';
  readonly key: string;
}

/** Leaves out a declaration whose file the bundle has in another version. */
export const declarationsIn = cached(({ items, contents }: Bundle) => {
  const found = { mounts: new Map<string, Item>(), network: new Map<string, Item>() };
  const hashes = new Map(FILE.all(items).map(({ path, sha256 }) => [path, sha256]));
  for (const [path, sha256] of hashes) {
    if (!isDeliveryRecord(path)) continue;
    for (const line of contents.get(sha256)?.toString().split('\n') ?? []) {
      if (!/"sha256":"\w*","kind":"(?:mounts|network)"/u.test(line)) continue;
      const delivery = JSON.parse(line) as Delivery;
      if (hashes.get(delivery.path) === delivery.sha256) found[delivery.kind].set(delivery.key, delivery);
    }
  }
  return found;
});
