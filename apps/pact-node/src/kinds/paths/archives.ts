/** Finds what came from the journal in another way than through this program: by an archive, or by a commit on the node. */
import { basename } from 'node:path';
import { bareItem, digestOf, FILE, UNIT, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { cached, type Scene } from '../../scene.ts';
import { bestEffort, listFolder, readLines, readText, statOf, targetOf } from '../../system/files.ts';
import { fingerprintOf } from './places.ts';

export const committedPaths = cached(({ host }: Scene) => new Set(readLines(`${host.state}/committed`)));

/** An archive keeps no former state, but it lists its files. */
const listsOf = cached(({ host: { root } }: Scene) => {
  const matches = (prefix: string, pattern: RegExp): readonly (readonly [string, string])[] =>
    listFolder(`${root}/etc/pact`)
      .filter((name) => name.startsWith(prefix))
      .flatMap((name) => [...(readText(`${root}/etc/pact/${name}`) ?? '').matchAll(pattern)])
      .map(([, path = '', sha256 = '']) => [path, sha256]);
  const generated = new Map(matches('generated', /^(\/.*)/gmu));
  // This program writes the same list, but only of files that have a record.
  const delivered =
    generated.size === 0
      ? []
      : matches('delivered', /^\{"path":"([^"\\]*)","sha256":"(\w*)","kind":"files"/gmu);
  return { generated, secrets: new Map(matches('actions', /^secret - (.*)/gmu)), delivered };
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

/** Returns an item for each file of an archive that is no longer declared, so that it ends like other items. */
export function leftByArchives(scene: Scene): readonly BundleItem[] {
  const { generated, secrets, delivered } = listsOf(scene);
  const listed = new Set([...generated, ...secrets, ...delivered].map(([path]) => path));
  if (listed.size === 0) return [];
  const declared = new Set(
    scene.bundle.items.flatMap((item) => ((UNIT.read(item)?.state ?? 'masked') === 'masked' ? item.key : [])),
  );
  return (
    [...listed]
      .filter(
        (path) => !declared.has(path) && !declared.has(basename(path)) && !scene.state.originals.has(path),
      )
      // A path that cannot be read now stays in the lists of the archive, for a later run.
      .filter(
        (path) =>
          bestEffort(
            () => isGenerated(scene, path) || isDelivered(scene, path) || isSecretOfArchive(scene, path),
          ) === true,
      )
      .map((path) =>
        bareItem(
          { id: `file-${digestOf(path)}`, name: nameOf(path), jobs: ['system/units'] },
          FILE.type,
          path,
        ),
      )
  );
}
