/** Stores which directories the node has found in places where users can rename them. See `system/access/moves.ts`. */
import { basename } from 'node:path';
import { parseItem } from '@pact-journal/boot-files/internal/protocol';
import { messageOf, say } from '../messages.ts';
import { MoveGuard, type DirectoryJudge, type KnownDir } from '../system/access/moves.ts';
import { bestEffort, readJson, removeFile, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import type { NodeRecords } from './records.ts';

/** The copy in /run exists only while the disk is full or read-only. */
const pathsOf = ({ state, run }: Host): readonly [disk: string, memory: string] => [
  `${state}/directories.json`,
  `${run}/directories.json`,
];

function readSightings(host: Host): readonly [string, KnownDir][] {
  const [disk, memory] = pathsOf(host);
  return ((readJson(memory) ?? readJson(disk)) as [string, KnownDir][] | undefined) ?? [];
}

export const loadDirectories = (
  host: Host,
  acceptedLosses: readonly string[],
  judge: DirectoryJudge,
): MoveGuard => new MoveGuard(host, readSightings(host), acceptedLosses, judge);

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
  const [disk, memory] = pathsOf(host);
  const text = JSON.stringify(kept);
  try {
    if (kept.length === 0) removeFile(disk);
    else if (text !== JSON.stringify(readJson(disk))) writeDurably(disk, text);
    removeFile(memory);
  } catch (error) {
    say(
      `cannot write ${disk}, so a directory that a user renames can go unnoticed after a reboot: ${messageOf(error)}`,
    );
    bestEffort(() => writeDurably(memory, text));
  }
}
