/** Separates what every machine can have from what belongs to the captured one. */
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import type { CaptureSource } from '../types.ts';

/** UUIDs, ids of containers and disks, and interfaces that are named after their MAC address. */
const UNIQUE_ID =
  /[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}|\b[0-9a-f]{64}\b|\/dev\/disk\/by-(?:uuid|partuuid|id)\/|\b(?:en|wl|ww|ib)x[0-9a-f]{12}\b/iu;

/** Options that the kernel fills in: the client's address, and the pipe of an automount. */
const HOST_OPTION = /^(?:clientaddr|srcaddr|fd|pgrp|pipe_ino)=/u;

/** Static IP addresses, and hardware addresses. Interfaces without a hardware address have the same zeros everywhere. */
const HOST_ADDRESS = /(?:^| )(?:address=(?!(?:00:)+00$)|ip6?=(?!dhcp))\S+/gu;

/**
 * Returns the part of an item that other machines can have too: the same object if that is all of it, and undefined if
 * there is none.
 */
export function sharedPart(
  kind: DeltaKind,
  item: DeltaItem,
  source: Pick<CaptureSource, 'identity' | 'hostFiles'>,
): DeltaItem | undefined {
  if (kind === 'packages' || kind === 'gpu') return item;
  if (kind === 'files') return source.hostFiles.has(item.key) ? undefined : item;
  if (kind === 'kernel' && item.key === 'kernel.hostname') return undefined;
  const shared = kind === 'network' ? withoutAddress(item) : withoutHostOptions(item);
  const options = shared.spec !== undefined && 'options' in shared.spec ? shared.spec.options : '';
  // systemd writes a dash in the name of a unit as \x2d.
  const text = `${shared.key} ${shared.value ?? ''} ${options ?? ''}`.replaceAll(String.raw`\x2d`, '-');
  return UNIQUE_ID.test(text) || source.identity.mentions(text).own ? undefined : shared;
}

function withoutAddress(item: DeltaItem): DeltaItem {
  const value = item.value?.replace(HOST_ADDRESS, '').trimStart() ?? null;
  return value === item.value ? item : { ...item, value };
}

function withoutHostOptions(item: DeltaItem): DeltaItem {
  if (item.spec === undefined || !('options' in item.spec)) return item;
  const all = item.spec.options?.split(',') ?? [];
  const options = all.filter((option) => !HOST_OPTION.test(option));
  return options.length === all.length
    ? item
    : { ...item, spec: { ...item.spec, options: options.join(',') } };
}
