/** Finds out whether a node gets accounts from a directory service. */
import { withContent } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../../scene.ts';
import { exists, listFolder, readText } from '../../system/files.ts';

/** These sources need no server, or know only the users of running jobs. */
const WITHOUT_SERVER = 'files compat systemd db altfiles usrfiles extrausers mymachines slurm'.split(' ');
const CONFIGURATIONS = ['/etc/sssd/sssd.conf', '/etc/nslcd.conf', '/etc/yp.conf'];
const SSSD_PARTS = '/etc/sssd/conf.d';

/** Returns the sources that the text of nsswitch.conf lists for a table. */
export const sourcesIn = (
  text: string,
  table: 'passwd' | 'group' | `${'passwd' | 'group'}_compat`,
): readonly string[] =>
  new RegExp(`^\\s*${table}\\s*:([^#\\n]*)`, 'mu')
    .exec(text)?.[1]
    ?.replaceAll(/\[.*?\]/gu, ' ')
    .match(/\S+/gu) ?? [];

/** Counts the node's files and the declared ones, which a run writes after the accounts. */
function usesDirectory(
  { host: { root }, bundle }: Pick<Scene, 'host' | 'bundle'>,
  table: 'passwd' | 'group',
): boolean {
  const declared = bundle.items.flatMap((item) => withContent(item) ?? []);
  const paths = [
    ...declared.map(({ path }) => path),
    ...CONFIGURATIONS.filter((path) => exists(root + path)),
    ...listFolder(root + SSSD_PARTS).map((name) => `${SSSD_PARTS}/${name}`),
  ];
  if (
    paths.some(
      (path) =>
        CONFIGURATIONS.includes(path) || (path.startsWith(`${SSSD_PARTS}/`) && path.endsWith('.conf')),
    )
  )
    return true;
  const texts = [
    readText(`${root}/etc/nsswitch.conf`) ?? readText(`${root}/usr/etc/nsswitch.conf`),
    ...declared
      .filter(({ path }) => /^\/etc\/(?:authselect\/)?nsswitch\.conf$/u.test(path))
      .map(({ sha256 }) => bundle.contents.get(sha256)?.toString()),
  ];
  // RHEL lists sss even if sssd has no configuration.
  return texts
    .flatMap((text = '') => [...sourcesIn(text, table), ...sourcesIn(text, `${table}_compat`)])
    .some((source) => source !== 'sss' && !WITHOUT_SERVER.includes(source));
}

/** Throws on a node with a directory service. That does not respond early in a boot, so a new local account could hide a remote one. */
export function refuseIfItCanBeRemote(scene: Pick<Scene, 'host' | 'bundle'>, field: 'uid' | 'gid'): void {
  if (usesDirectory(scene, field === 'uid' ? 'passwd' : 'group'))
    throw new Error(`the directory service does not know this account: a local one needs a ${field}`);
}
