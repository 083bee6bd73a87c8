/** systemd mounts nothing behind a link. The generator `pact-mounts` of the boot files makes a unit for the real path instead. */
import type { Scene } from '../../scene.ts';
import { bestEffort, readText, targetOf } from '../../system/files.ts';

/** Returns the first link in the path of a mount point, or undefined if there is none. */
export function linkIn({ host }: Scene, where: string): string | undefined {
  const names = where.split('/').slice(1);
  const paths = names.map((_, at) => `/${names.slice(0, at + 1).join('/')}`);
  return paths.find((path) => bestEffort(() => targetOf(host.root + path)) !== undefined);
}

/** Returns the unit that the generator has put in the place of this one at the last reload, or undefined if there is none. */
export function substituteOf({ host }: Scene, unit: string): string | undefined {
  const dropIn = readText(`${host.root}/run/systemd/generator.early/${unit}.d/pact-mounts.conf`);
  return /^Requires=(.*)/mu.exec(dropIn ?? '')?.[1];
}
