/** Finds what came from the journal in another way than through this program: by an archive, or by a commit on the node. */
import { basename } from 'node:path';
import { bareItem, digestOf, FILE, UNIT, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { failedWith, messageOf } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import {
  bestEffort,
  listFolder,
  readJson,
  readLines,
  readText,
  removeFile,
  statOf,
  targetOf,
  writeDurably,
} from '../../system/files.ts';
import type { UncheckedItem } from '../kind.ts';
import { fingerprintOf } from './places.ts';

export const committedPaths = cached(({ host }: Scene) => new Set(readLines(`${host.state}/committed`)));

const UNREADABLE_FILE = 'unreadable.json';
type PathList = readonly (readonly [path: string, sha256: string])[];
type ArchiveLists = Partial<Record<'generated' | 'secrets' | 'delivered', PathList>>;

/** An archive keeps no former state, but it lists its files. */
const listsOf = cached(({ host: { root, state } }: Scene) => {
  const matches = (prefix: string, pattern: RegExp): PathList =>
    listFolder(`${root}/etc/pact`)
      .filter((name) => name.startsWith(prefix))
      .flatMap((name) => [...(readText(`${root}/etc/pact/${name}`) ?? '').matchAll(pattern)])
      .map(([, path = '', sha256 = '']) => [path, sha256]);
  const generated = matches('generated', /^(\/.*)/gmu);
  // This program writes the same list, but only of files that have a record.
  const delivered =
    generated.length === 0
      ? []
      : matches('delivered', /^\{"path":"([^"\\]*)","sha256":"(\w*)","kind":"files"/gmu);
  const kept = readJson(`${state}/${UNREADABLE_FILE}`) as ArchiveLists | undefined;
  return {
    generated: new Map([...generated, ...(kept?.generated ?? [])]),
    secrets: new Map([...matches('actions', /^secret - (.*)/gmu), ...(kept?.secrets ?? [])]),
    delivered: [...delivered, ...(kept?.delivered ?? [])],
    kept,
  };
});

export function isGenerated(scene: Scene, path: string): boolean {
  const file = scene.host.root + path;
  return (
    listsOf(scene).generated.has(path) &&
    (targetOf(file) !== undefined || readText(file)?.startsWith('# From the configuration journal.') === true)
  );
}

export const isSecretOfArchive = (scene: Scene, path: string): boolean =>
  listsOf(scene).secrets.has(path) && statOf(scene.host.root + path)?.isFile() === true;

/** Returns true if the file is as an archive has brought it. */
export const isDelivered = (scene: Scene, path: string): boolean =>
  listsOf(scene).delivered.some(
    ([listed, sha256]) => listed === path && sha256 === fingerprintOf(scene.host.root + path),
  );

function nameOf(path: string): string {
  if (
    /^\/etc\/pact\/|\/pact-(?:absent|owners.*)\.service$|^\/etc\/sysctl\.d\/..-pact\.conf$|\/00-pact\.preset$/u.test(
      path,
    )
  )
    return '';
  const [, link] = /^\/etc\/(?:systemd\/network\/..-|NetworkManager\/.*\/)pact-(.*)\.\w+$/u.exec(path) ?? [];
  return link === undefined ? `files ${path}` : `network ${link}`;
}

const leftoversOf = cached((scene: Scene) => {
  const { generated, secrets, delivered } = listsOf(scene);
  const listed = new Set([...generated, ...secrets, ...delivered].map(([path]) => path));
  const [items, unreadable]: [BundleItem[], UncheckedItem[]] = [[], []];
  if (listed.size === 0) return { items, unreadable };
  const declared = new Set(
    scene.bundle.items.flatMap((item) => ((UNIT.read(item)?.state ?? 'masked') === 'masked' ? item.key : [])),
  );
  for (const path of listed) {
    if (declared.has(path) || declared.has(basename(path)) || scene.state.originals.has(path)) continue;
    const head = { id: `file-${digestOf(path)}`, name: nameOf(path), jobs: ['system/units'] };
    try {
      if (isGenerated(scene, path) || isDelivered(scene, path) || isSecretOfArchive(scene, path))
        items.push(bareItem(head, FILE.type, path));
    } catch (error) {
      unreadable.push({ name: `files ${path}`, reason: failedWith(messageOf(error)) });
    }
  }
  return { items, unreadable };
});

/** A run replaces the archive's lists, so this keeps their entries for the paths that a later run must check. */
function keepUnreadable(scene: Scene): void {
  const { generated, secrets, delivered, kept } = listsOf(scene);
  const { items, unreadable } = leftoversOf(scene);
  // This run still needs the entries of the paths that have become readable.
  const ending = kept === undefined ? [] : items.map(({ key }) => `files ${key}`);
  const names = new Set([...unreadable.map(({ name }) => name), ...ending]);
  const file = `${scene.host.state}/${UNREADABLE_FILE}`;
  if (names.size === 0) return kept && removeFile(file);
  const among = (list: Iterable<PathList[number]>): PathList =>
    [...new Map(list)].filter(([path]) => names.has(`files ${path}`));
  const text = JSON.stringify({
    generated: among(generated),
    secrets: among(secrets),
    delivered: among(delivered),
  });
  if (text !== JSON.stringify(kept)) writeDurably(file, text);
}

/** Returns an item for each file of an archive that is no longer declared, so that it ends like other items. */
export function leftByArchives(scene: Scene, canWrite: boolean): readonly BundleItem[] {
  // The run must continue, because it may free a full disk.
  if (canWrite) bestEffort(() => keepUnreadable(scene));
  return leftoversOf(scene).items;
}

export const unreadableOfArchives = (scene: Scene): readonly UncheckedItem[] => leftoversOf(scene).unreadable;
