/** What the kernel has mounted. */
import { MOUNT } from '@pact-journal/boot-files/internal/protocol';
import { fstabFields, unescapeOctal } from '@pact-journal/host-capture/internal/readers';
import { cached, type Scene } from '../../scene.ts';
import { bestEffort, readLines, readText, realPath } from '../../system/files.ts';

export interface Mounted {
  readonly source: string;
  readonly type: string;
  readonly options: readonly string[];
  /** A size in percent refers to this. */
  readonly memoryBytes: number;
}

/** Has the uppermost mount of each mount point. Undefined for an image. */
export const mountTable = cached(({ host }: Scene): ReadonlyMap<string, Mounted> | undefined => {
  const lines = readText(`${host.root}/proc/self/mounts`)?.split('\n');
  const memoryBytes = host.kernel.memoryBytes();
  return (
    lines &&
    new Map(
      lines.map((line) => {
        const [source = '', point = '', type = '', options = ''] = line.split(' ').map(unescapeOctal);
        return [point, { source, type, options: options.split(','), memoryBytes }];
      }),
    )
  );
});

export const resolved = ({ host }: Scene, path: string): string =>
  (host.root === '' ? realPath(path) : undefined) ?? path;

/** On some systems, /home is a link. */
export const mountAt = (scene: Scene, point: string): Mounted | undefined =>
  mountTable(scene)?.get(point) ?? mountTable(scene)?.get(resolved(scene, point));

const fstabPoints = cached(({ host }: Scene) =>
  readLines(`${host.root}/etc/fstab`)
    .map((line) => fstabFields(line)[1]?.replace(/\/+$/u, '') ?? '')
    .filter((point) => point.startsWith('/')),
);

/** Either of the two can name the mount point through a link. */
export const isInFstab = (scene: Scene, where: string): boolean =>
  fstabPoints(scene).some(
    (point) =>
      point === where || bestEffort(() => resolved(scene, point) === resolved(scene, where)) === true,
  );

/** The mount points that the journal or the fstab declares, and that are not mounted. An entry of the fstab has no item. */
export const unmountedPoints = cached(
  (scene: Scene): readonly { readonly point: string; readonly id: string }[] => {
    if (mountTable(scene) === undefined) return [];
    return [
      ...MOUNT.all(scene.bundle.items)
        .filter(({ unit }) => unit?.endsWith('.swap') !== true)
        .map(({ id, where }) => ({ point: where, id })),
      ...fstabPoints(scene).map((point) => ({ point, id: '' })),
    ]
      .filter(({ point }) => bestEffort(() => mountAt(scene, point)) === undefined)
      .flatMap(({ point, id }) => {
        // The mount also hides what is declared below the target of a link.
        const real = bestEffort(() => resolved(scene, point)) ?? point;
        return [...new Set([point, real])].map((each) => ({ point: each, id }));
      });
  },
);
