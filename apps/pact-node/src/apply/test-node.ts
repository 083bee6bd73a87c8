/**
 * The node of `pact-journal dev-node` is a directory. It has no kernel, no systemd and no package manager, so it only pretends to apply
 * the items that need them.
 */
import type { Bundle } from '../bundle/bundle.ts';
import { needsRealSystem } from '../kinds/table.ts';
import { print } from '../messages.ts';
import type { Host } from '../system/host.ts';

/** The items that this process has already named. */
const announced = new Set<string>();
const announcedNames = new Set<string>();

/** Returns true if only the files of this declared item are real, such as the unit of a mount. */
export const isPretended = (name: string): boolean => announcedNames.has(name);

/** On a test node, returns the bundle without the items that it only pretends to apply, and prints the new ones among them. */
export function withoutPretended({ isTestNode }: Host, bundle: Bundle): Bundle {
  if (isTestNode !== true) return bundle;
  const names = new Set<string>();
  for (const item of bundle.items.filter(needsRealSystem)) {
    if (item.name !== '' && !announced.has(item.line)) names.add(item.name);
    announced.add(item.line);
  }
  for (const name of names) {
    announcedNames.add(name);
    print(`pretended: ${name}`);
  }
  return { ...bundle, items: bundle.items.filter((item) => !needsRealSystem(item)) };
}
