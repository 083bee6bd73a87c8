import { describe, expect, it } from 'vitest';
import { mistakeInItem } from '@pact-journal/journal-state/internal/items';
import { declaredFiles } from '../src/kinds/files.ts';
import { kernelFiles } from '../src/kinds/kernel.ts';
import { mountFiles } from '../src/kinds/mounts.ts';
import { serviceFiles } from '../src/kinds/services.ts';
import type { Item } from '../src/system-file.ts';
import { contentOf, items, reasons } from './translation.ts';

describe('mounts', () => {
  const mount = (value: string, fs_type: string, options = '', read_only = false): Item => ({
    value,
    spec: { source: value, fs_type, options, read_only },
  });

  it('become units, and remote ones wait for it', () => {
    const made = mountFiles(
      items({
        '/scratch': mount('10.0.0.1@o2ib:/s', 'lustre', 'flock', true),
        '/data/my-disk 1': mount('/dev/sdb1', 'ext4', 'x=100%'),
      }),
    );
    expect(contentOf(made)).toEqual({
      '/etc/systemd/system/scratch.mount':
        '[Unit]\nBefore=remote-fs.target\n[Mount]\nWhat=10.0.0.1@o2ib:/s\nWhere=/scratch\nType=lustre\nOptions=ro,flock,_netdev\n',
      '/etc/systemd/system/remote-fs.target.requires/scratch.mount': '-> ../scratch.mount',
      '/etc/systemd/system/data-my\\x2ddisk\\x201.mount':
        '[Unit]\nAfter=blockdev@dev-sdb1.target\nBefore=local-fs.target\n[Mount]\nWhat=/dev/sdb1\nWhere=/data/my-disk 1\nType=ext4\nOptions=x=100%%\n',
      '/etc/systemd/system/local-fs.target.requires/data-my\\x2ddisk\\x201.mount':
        '-> ../data-my\\x2ddisk\\x201.mount',
    });
  });

  it('that systemd makes first are mounted again with their options', () => {
    expect(contentOf(mountFiles(items({ '/dev/shm': mount('tmpfs', 'tmpfs', 'size=90%,nosuid') })))).toEqual({
      '/etc/systemd/system/pact-remount-dev-shm.service': expect.stringContaining(
        '\nExecStart=/bin/mount -o remount,size=90%%,nosuid /dev/shm\n',
      ) as unknown,
      '/etc/systemd/system/local-fs.target.wants/pact-remount-dev-shm.service':
        '-> ../pact-remount-dev-shm.service',
    });
  });

  it('of the system itself are left out', () => {
    const made = mountFiles(
      items({
        '/': mount('/dev/sda1', 'ext4'),
        '/sys/fs/cgroup/cpu': mount('cgroup', 'cgroup'),
        '/run/user/1000': mount('tmpfs', 'tmpfs', 'rw,nosuid,relatime,mode=700'),
        '/net': mount('/etc/auto.net', 'autofs'),
        '/devel': mount('a:/d', 'nfs', 'rw,relatime'),
      }),
    );
    expect(Object.keys(reasons(made))).toEqual(['/', '/sys/fs/cgroup/cpu', '/run/user/1000', '/net']);
  });

  it('need a mount point, unless they are swap', () => {
    const problem = (key: string, item: Item): string | undefined =>
      mistakeInItem('mounts', {
        action: 'Add',
        key,
        previous: null,
        value: item.value,
        ...(item.spec && { spec: item.spec }),
      });
    expect(problem('home', mount('nas:/home', 'nfs'))).toContain('a mount point such as /home');
    expect(problem('swap', mount('sdb', 'swap'))).toContain('source: expected a device');
    expect(problem('swap', mount('LABEL=swap', 'swap'))).toBeUndefined();
  });

  it('cannot add settings to a unit', () => {
    const made = mountFiles(
      items({ '/a': mount('x\nExecStart=/bin/evil', 'nfs'), '/b': mount('x\\', 'nfs') }),
    );
    expect(made.files).toEqual([]);
    expect(Object.keys(reasons(made))).toEqual(['/a', '/b']);
  });
});

describe('services', () => {
  it('are linked to the target that starts them, and a disabled one to nothing', () => {
    const states = {
      slurmd: 'enabled',
      'getty@tty1.service': 'enabled',
      'sshd.socket': 'disabled',
      'cups.service': 'masked',
      'dbus.service': 'static',
    };
    expect(contentOf(serviceFiles(items(states)))).toEqual({
      '/etc/systemd/system/multi-user.target.wants/slurmd.service':
        '-> /usr/lib/systemd/system/slurmd.service',
      '/etc/systemd/system/multi-user.target.wants/getty@tty1.service':
        '-> /usr/lib/systemd/system/getty@.service',
      '/etc/systemd/system/sockets.target.wants/sshd.socket': '-> /dev/null',
      '/etc/systemd/system/cups.service': '-> /dev/null',
      '/etc/systemd/system-preset/00-pact.preset':
        'enable slurmd.service\nenable getty@tty1.service\ndisable sshd.socket\n',
    });
  });

  it('with an unknown state or a path as their name are left out', () => {
    const made = serviceFiles(items({ slurmd: '24.05', '../../../etc/passwd': 'masked' }));
    expect(made.files).toEqual([]);
    expect(Object.keys(reasons(made))).toEqual(['slurmd', '../../../etc/passwd']);
  });
});

describe('files', () => {
  const rules = {
    read: () => ({ content: Buffer.from('key') }),
    isSecret: () => false,
    isFolder: () => false,
    isMasked: () => false,
    onlyPublic: false,
  };

  it('with a named owner get it on the node, because only the node knows its number', () => {
    const spec = { mode: 0o400, owner: 'munge:munge' };
    const made = declaredFiles(items({ '/etc/munge/munge.key': { value: 'sha256:', spec } }), rules);
    expect(made.files).toMatchObject([{ mode: 0o400, uid: 0, gid: 0 }]);
    expect(made.owners).toEqual(['0400 munge:munge /etc/munge/munge.key']);
  });

  it('are setuid and setgid only when they have their owner', () => {
    const files = items({
      '/bin/a': { value: 'sha256:', spec: { mode: 0o6755, owner: 'munge:munge' } },
      '/bin/b': { value: 'sha256:', spec: { mode: 0o6755, owner: '7:8' } },
    });
    const made = declaredFiles(files, rules);
    expect(made.files.map(({ mode }) => mode)).toEqual([0o755, 0o6755]);
    expect(made.owners).toEqual(['6755 munge:munge /bin/a']);
  });

  it('with a secret content can be read only by their owner, unless they have a mode', () => {
    const files = items({
      '/etc/key': 'sha256:secret',
      '/etc/munge.key': { value: 'sha256:secret', spec: { owner: 'munge:munge' } },
      '/etc/shared.key': { value: 'sha256:secret', spec: { mode: 0o644 } },
      '/etc/motd': 'sha256:public',
    });
    const made = declaredFiles(files, { ...rules, isSecret: (hash) => hash === 'sha256:secret' });
    expect(made.files.map(({ mode }) => mode)).toEqual([0o600, 0o600, 0o644, 0o644]);
    expect(made.owners).toEqual(['0600 munge:munge /etc/munge.key']);
  });

  it('cannot replace what is made from other configuration', () => {
    const made = declaredFiles(
      items({ '/etc/sysctl.d/90-pact.conf': 'sha256:', '/etc/pact/a': 'sha256:' }),
      rules,
    );
    expect(made.files.map(({ path }) => path)).toEqual(['/etc/pact/a']);
    expect(Object.keys(reasons(made))).toEqual(['/etc/sysctl.d/90-pact.conf']);
  });

  it('that not every user may read are left out of a public archive', () => {
    const files = items({
      '/etc/key': { value: 'sha256:', spec: { mode: 0o640 } },
      '/etc/motd': { value: 'sha256:', spec: { mode: 0o444 } },
    });
    const made = declaredFiles(files, { ...rules, onlyPublic: true });
    expect(made.files.map(({ path }) => path)).toEqual(['/etc/motd']);
    expect(Object.keys(reasons(made))).toEqual(['/etc/key']);
  });

  it('cannot leave the root file system', () => {
    const paths = ['/etc/../../x', 'etc/x', '/etc//x', '/', '/etc/a\nb'];
    const made = declaredFiles(items(Object.fromEntries(paths.map((path) => [path, 'sha256:']))), rules);
    expect(made.files).toEqual([]);
    expect(made.leftOut).toHaveLength(paths.length);
  });
});

it('a sysctl cannot add lines', () => {
  const made = kernelFiles(
    items({ 'kernel.core_pattern': 'core\nkernel.sysrq = 1', 'vm.x': '1\t2', 'vm.a\nvm.b': '1' }),
  );
  expect(contentOf(made)).toEqual({
    '/etc/sysctl.d/90-pact.conf': '-vm.x = 1\t2\n',
    '/etc/sysctl.d/zz-pact.conf': '-> 90-pact.conf',
  });
  expect(Object.keys(reasons(made))).toEqual(['kernel.core_pattern', 'vm.a\nvm.b']);
});
