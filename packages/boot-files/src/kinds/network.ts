import { networkOf, type Link } from '../network/links.ts';
import { profileFiles } from '../network/network-manager.ts';
import { netdevFiles, networkFile, udevFiles } from '../network/networkd.ts';
import { declaredItem } from '../system-file.ts';
import type { ItemsByKey, SystemFile, Translation } from '../system-file.ts';

/** Translates interfaces for systemd-networkd and for NetworkManager. An image uses one of them, and ignores the other. */
export function networkFiles(items: ItemsByKey): Translation {
  const { links, leftOut } = networkOf(items);
  return { files: links.flatMap((link) => linkFiles(link, items)), leftOut };
}

export function linkFiles(link: Link, items: ItemsByKey): readonly SystemFile[] {
  const item = items.get(link.name);
  const declared = item === undefined ? {} : { declared: declaredItem('network', link.name, item) };
  return [
    { ...networkFile(link), ...declared },
    ...netdevFiles(link),
    ...udevFiles(link),
    ...profileFiles(link),
  ];
}
