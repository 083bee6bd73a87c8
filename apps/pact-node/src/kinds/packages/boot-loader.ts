/** Selects the kernel of the next boot, with grubby or in the environment of GRUB. A kernel is named by its `uname -r`. */
import { exists, readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { mustRun } from '../../system/programs.ts';
import { inside } from './manager.ts';

export interface BootLoader {
  /** Undefined if its choice is unknown. */
  readonly next: string | undefined;
  /** Its choice is a position in the menu at which there is no kernel, such as a submenu. */
  readonly selectsNoKernel?: boolean;
  /** GRUB's own name for its choice, if it reads that from its environment. */
  readonly saved?: string | undefined;
  /** Why `select` would throw. */
  readonly obstacle?: string | undefined;
  select(release: string): Promise<unknown>;
  save?(saved: string): Promise<unknown>;
}

const GRUBBY = '/usr/sbin/grubby';
const IMAGE = /\/(?:vmlinu[xz]|Image)-(\S+)/u;

const run = (host: Host, ...command: readonly string[]): Promise<string> =>
  mustRun(host, 'env', inside(host, command), { isForSystem: true });

/** Returns the kernel at a position such as `1>2`. The generated menu indents the entries of a submenu. */
function releaseAt(menu: string, choice: string): string | undefined {
  const [outer = '', inner] = choice.split('>');
  const items = menu
    .split(/^(?=menuentry |submenu )/mu)
    .filter((text) => /^(?:menuentry|submenu) /u.test(text));
  const item =
    items[Number(outer)] ?? items.find((text) => text.split('\n', 1).join().includes(`'${outer}'`)) ?? '';
  const entry = item.startsWith('submenu') ? item.split(/^[ \t]+menuentry /mu)[Number(inner) + 1] : item;
  return IMAGE.exec(/^\s*linux.*/mu.exec(entry ?? '')?.[0] ?? '')?.[1];
}

function readGrub(host: Host, grub: string, menu: string): BootLoader {
  const entries = menu.split(/^(?=\s*menuentry )/mu).flatMap((text) => {
    const [, indent, title, id = ''] =
      /^\n*([ \t]*)menuentry ['"](.*?)['"] (?:.*_id_option '([^']*)')?/u.exec(text) ?? [];
    const release = IMAGE.exec(/^\s*linux.*/mu.exec(text)?.[0] ?? '')?.[1];
    return title === undefined ? [] : { title, id, release, isNested: indent !== '' };
  });
  const setting = [...menu.matchAll(/^\s*set default="?([^"\n]*)/gmu)].at(-1)?.[1] ?? '0';
  const file = `/boot/${grub}/grubenv`;
  const saved =
    setting === '${saved_entry}'
      ? (/^saved_entry=(.*)/mu.exec(readText(host.root + file) ?? '')?.[1] ?? '')
      : undefined;
  const choice = saved ?? setting;
  const last = choice.split('>').at(-1) ?? '';
  // GRUB takes the first entry if it does not find a name.
  const entry = entries.find(({ title, id }) => last !== '' && (id === last || title === last));
  const obstacle =
    saved === undefined
      ? `set GRUB_DEFAULT=saved in /etc/default/grub, and run ${grub}-mkconfig -o /boot/${grub}/grub.cfg`
      : undefined;
  const save = (name: string): Promise<string> =>
    run(host, `${grub}-editenv`, file, 'set', `saved_entry=${name}`);
  const isPosition = choice !== '0' && /^\d+$/u.test(last);
  const next = isPosition ? releaseAt(menu, choice) : (entry ?? entries[0])?.release;
  return {
    next,
    selectsNoKernel: isPosition && next === undefined,
    saved,
    obstacle,
    save,
    select(release) {
      if (obstacle !== undefined) throw new Error(`cannot select the kernel ${release}: ${obstacle}`);
      const own = entries.find(
        (each) => each.release === release && each.id.startsWith(`gnulinux-${release}-advanced-`),
      );
      if (own === undefined) throw new Error(`/boot/${grub}/grub.cfg has no entry for the kernel ${release}`);
      return save(own.isNested ? `${own.id.replace(`-${release}`, '')}>${own.id}` : own.id);
    },
  };
}

/** Returns undefined for any other boot loader, as on a node that boots from the network. */
export async function readBootLoader(host: Host): Promise<BootLoader | undefined> {
  if (exists(host.root + GRUBBY)) {
    const next = IMAGE.exec(await run(host, GRUBBY, '--default-kernel').catch(() => ''))?.[1];
    if (next !== undefined)
      return { next, select: (release) => run(host, GRUBBY, `--set-default=/boot/vmlinuz-${release}`) };
  }
  for (const grub of ['grub2', 'grub']) {
    const menu = readText(`${host.root}/boot/${grub}/grub.cfg`);
    if (menu !== undefined) return readGrub(host, grub, menu);
  }
  return undefined;
}
