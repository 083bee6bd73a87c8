/** Reads a mount as systemd reads a line of fstab(5). */
import type { EffectiveItem } from '../view.ts';
import { deviceOf } from './unit-names.ts';

/** Stands for the last field of an fstab line: the boot checks the file system before it mounts it. */
export const CHECK_OPTION = 'x-pact.fsck';

/** File systems that need the network. systemd knows most of them, and `_netdev` marks the others. */
const ON_THE_NETWORK =
  /^(?:fuse\.)?(?:nfs4?|cifs|smb3|smbfs|ncp(?:fs)?|davfs|lustre|beegfs|gpfs|ceph|glusterfs|gfs2?|ocfs2|orangefs|pvfs2|afs|9p|sshfs)$/u;

export class FstabLine {
  readonly what: string;
  /** Only a label for swap. */
  readonly where: string;
  /** Empty if `mount` detects it. */
  readonly type: string;
  readonly options: readonly string[];

  constructor(where: string, { value, spec }: Pick<EffectiveItem, 'value' | 'spec'>) {
    const {
      fs_type = '',
      options = '',
      read_only = false,
    } = spec !== undefined && 'fs_type' in spec ? spec : {};
    this.what = deviceOf(value ?? '');
    this.where = where;
    this.type = fs_type === 'auto' ? '' : fs_type;
    const given = options.split(',').filter((option) => option !== '');
    this.options = [...(read_only && !given.includes('ro') ? ['ro'] : []), ...given];
    // With `bg`, mount.nfs would return before the file system is there. So systemd waits in the background instead.
    if (/^nfs4?$/u.test(fs_type) && this.has('bg', 'fg') && !this.isAutomount)
      this.options = ['x-systemd.mount-timeout=infinity', 'retry=10000', 'nofail', ...this.options, 'fg'];
  }

  /** Returns true if the mount has an option, and its opposite does not follow it. */
  has(option: string, opposite = option): boolean {
    return this.options.findLast((each) => each === option || each === opposite) === option;
  }

  valuesOf(...names: readonly string[]): readonly string[] {
    return this.options.flatMap((option) =>
      names.filter((name) => option.startsWith(`${name}=`)).map((name) => option.slice(name.length + 1)),
    );
  }

  get isAutomount(): boolean {
    return this.has('x-systemd.automount') || this.has('comment=systemd.automount');
  }

  get isRemote(): boolean {
    return this.has('_netdev') || ON_THE_NETWORK.test(this.type);
  }

  /** The boot continues if the mount fails. */
  get mayFail(): boolean {
    return this.has('nofail', 'fail');
  }

  get target(): string {
    return this.type === 'swap' ? 'swap.target' : this.isRemote ? 'remote-fs.target' : 'local-fs.target';
  }
}
