/**
 * The node of `pact-journal dev-node` is a directory. It has no kernel, no systemd and no package manager, so it only pretends to apply
 * the items that need them.
 */
import { existsSync } from 'node:fs';
import type { Bundle } from '../bundle/bundle.ts';
import { needsRealSystem } from '../kinds/table.ts';
import { ExitError, print } from '../messages.ts';
import type { Host } from '../system/host.ts';

/** A running system, and each image that can become one, has at least one of these. */
const PARTS_OF_A_SYSTEM = ['/proc/self', '/bin/sh', '/usr/bin/sh', '/usr/bin/env'];

/** The items that this process has already named. */
const announced = new Set<string>();

/** Throws for a real node or an image, because those must never report an item as applied that they lack. */
export function asTestNode(host: Host): Host {
  if (host.root === '' || PARTS_OF_A_SYSTEM.some((path) => existsSync(host.root + path)))
    throw new ExitError(2, '--test-node needs --root with a directory that contains no operating system');
  return { ...host, isTestNode: true };
}

/** On a test node, returns the bundle without the items that it only pretends to apply, and prints the new ones among them. */
export function withoutPretended({ isTestNode }: Host, bundle: Bundle): Bundle {
  if (isTestNode !== true) return bundle;
  const names = new Set<string>();
  for (const item of bundle.items.filter(needsRealSystem)) {
    if (item.name !== '' && !announced.has(item.line)) names.add(item.name);
    announced.add(item.line);
  }
  for (const name of names) print(`pretended: ${name}`);
  return { ...bundle, items: bundle.items.filter((item) => !needsRealSystem(item)) };
}
