/** Stores which directories the node has found in places where users can rename them. See `system/access/moves.ts`. */
import { basename } from 'node:path';
import { parseItem } from '@pact-journal/boot-files/internal/protocol';
import { MoveGuard, type KnownDir } from '../system/access/moves.ts';
import { bestEffort, readJson, removeFile, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import type { NodeRecords } from './records.ts';

const pathOf = ({ state }: Host): string => `${state}/directories.json`;
const readSightings = (host: Host): readonly [string, KnownDir][] =>
  (readJson(pathOf(host)) as [string, KnownDir][] | undefined) ?? [];

/** Forgets each directory whose loss the administrator has accepted by name. */
export const loadDirectories = (host: Host, acceptedLosses: readonly string[]): MoveGuard =>
  new MoveGuard(
    host,
    readSightings(host).filter(([path]) => !acceptedLosses.includes(`item:${path}`)),
  );

/** A directory stays known while an item can lead through it, so that a user gains nothing by removing it for one run. */
export function saveDirectories(
  host: Host,
  { records }: NodeRecords,
  { sightings, visited }: MoveGuard,
): void {
  if (sightings.size === 0) return;
  const names = new Set(
    sightings.size === visited.size
      ? []
      : [...records.values()].flatMap(({ line }) => parseItem(line).key.split('/')),
  );
  const kept = [...sightings].filter(([path]) => visited.has(path) || names.has(basename(path)));
  // The run itself reports a disk that is full or read-only.
  bestEffort(() => {
    if (kept.length === 0) removeFile(pathOf(host));
    else if (JSON.stringify(kept) !== JSON.stringify(readSightings(host)))
      writeDurably(pathOf(host), JSON.stringify(kept));
  });
}
