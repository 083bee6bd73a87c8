/** Gives a restored member the keys for secret files. A data directory has them, but a backup never does. */
import { chown, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { JournalState } from '@pact-journal/journal-state';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { KeyRing } from '../../server/secrets/key-ring.ts';

const FOLDER = 'secret-keys';

export interface KeyPlaces {
  /** The old data directory. Undefined for a backup. */
  readonly from: string | undefined;
  /** The new data directory. Undefined in a dry run, which writes nothing. */
  readonly into: string | undefined;
  /** The setting `storage.secret_key_dir`. */
  readonly keyDir: string;
}

/** Copies all keys durably, because old backups need the earlier ones. Returns warnings. */
export async function restoreKeys(
  { secrets }: JournalState,
  { from, into, keyDir }: KeyPlaces,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  const warn = (error: unknown): void => void warnings.push(`cannot read a key: ${reasonOf(error)}`);
  const old = from === undefined ? undefined : new KeyRing(join(from, FOLDER));
  const own = keyDir === '' ? undefined : new KeyRing(keyDir);
  for (const ring of [old, own]) await ring?.loadAll(warn);
  if (old !== undefined && into !== undefined)
    await copyKeys(old, own ?? new KeyRing(join(into, FOLDER)), own !== undefined);
  const missing = secrets
    .keys()
    .flatMap(({ key_id }) => ((own?.get(key_id) ?? old?.get(key_id)) ? [] : key_id));
  if (missing.length === 0) return warnings;
  const files = secrets.filesWith(missing);
  const effect =
    files.length === 0 ? '' : `. Until then, nodes with these files cannot boot: ${files.join(', ')}`;
  return [
    ...warnings,
    `${old?.directory ?? 'the backup'} does not contain the key ${missing.join(', ')} for secret files: start the members, and run "pact-journal secret add-key FILE"${effect}`,
  ];
}

/** systemd gives the data directory to the user of the service, but not a directory outside of it. */
async function copyKeys(from: KeyRing, to: KeyRing, isOutside: boolean): Promise<void> {
  // `loadAll` has reported a directory that cannot be read.
  for (const name of await readdir(from.directory).catch(() => [])) {
    const keyId = name.replace(/\.key$/u, '');
    const key = from.get(keyId);
    if (key === undefined || to.get(keyId) !== undefined) continue;
    await to.add(key);
    if (!isOutside || process.getuid?.() !== 0) continue;
    const { uid, gid } = await stat(to.directory);
    await chown(join(to.directory, name), uid, gid);
  }
}
