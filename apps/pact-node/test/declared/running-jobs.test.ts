/** A change takes no mount and no service away from the jobs that use them. */
import { renameSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { file, type Declared } from '../bundles.ts';
import { ModelSystemd } from '../engine/systemd.ts';
import { directory, text, type Layout } from '../paths/disk.ts';
import { ModelNode } from './node.ts';

const MOUNTS = '/proc/self/mounts';
const SCRATCH = 'tmpfs /scratch tmpfs rw 0 0\n';

/** A running node. While `jobs.useMounts` is set, only a lazy or a forced unmount succeeds. */
function runningNode(layout: Layout = {}) {
  const node = new ModelNode({ [MOUNTS]: text(''), ...layout });
  const systemd = new ModelSystemd(node.disk.root);
  const jobs = { useMounts: false };
  const clock = { ...node.host.clock, sleep: () => Promise.resolve() };
  node.host = { ...node.host, hasSystemd: true, clock };
  node.respond = ([program = '', ...args]) => {
    if (program === 'umount' && jobs.useMounts && args[0] === '--') throw new Error('target is busy');
    if (program === 'mount')
      return node.disk.add({
        [MOUNTS]: text(SCRATCH.replace('rw', args.join().includes(',ro,') ? 'ro' : 'rw')),
      });
    const { status, stdout } = systemd.run(program, args);
    if (status !== 0) throw new Error(stdout);
    // pact-node asks systemd for no mounts in its list of units.
    return args.includes('list-units') ? stdout.replaceAll(/^\S+\.mount .*\n/gmu, '') : stdout;
  };
  const mountCommands = () => node.commands.filter((command) => /^u?mount |stop .*\.mount/u.test(command));
  return { node, systemd, jobs, mountCommands };
}

function scratch(source = 'tmpfs', isReadOnly = false): Declared[] {
  const place = { where: '/scratch', printedWhere: '/scratch', unit: 'scratch.mount' };
  return [
    file('/etc/systemd/system/scratch.mount', `Where=/scratch\nWhat=${source}\n`, 'system/units'),
    { type: 'mount', ...place, typePattern: '*', source, isReadOnly, files: source },
  ];
}

describe('a mount', () => {
  it('stays while it is in use, although its declaration has ended', async () => {
    const { node, jobs } = runningNode();
    expect(await node.apply(scratch())).toBe('');
    jobs.useMounts = true;
    expect(await node.apply([])).toContain('needs reboot');
    expect(node.disk.read(MOUNTS)).toBe(SCRATCH);
    expect(node.commands.filter((command) => /stop .*\.mount/u.test(command))).toEqual([]);
    jobs.useMounts = false;
    expect([await node.apply([]), node.disk.read(MOUNTS)]).toEqual(['', '']);
  });

  it('gets another source only by a reboot', async () => {
    const { node, mountCommands } = runningNode();
    await node.apply(scratch());
    expect(await node.apply(scratch('other'))).toContain('needs reboot');
    expect(mountCommands()).toEqual([]);
  });

  it('becomes read-only without an unmount, and without the other mounts of its file system', async () => {
    const { node, mountCommands } = runningNode();
    await node.apply(scratch());
    expect(await node.apply(scratch('tmpfs', true))).toBe('');
    expect(mountCommands()).toEqual([expect.stringMatching(/^mount .* remount,bind,\S*\bro\b/u)]);
  });

  it('of a disk is not made writable again, because the kernel has found damage', async () => {
    const { node, mountCommands } = runningNode({
      [MOUNTS]: text('/dev/sdb /scratch ext4 rw 0 0\n'),
      '/scratch': directory(),
    });
    await node.apply(scratch('/dev/sdb'));
    node.disk.add({ [MOUNTS]: text('/dev/sdb /scratch ext4 ro 0 0\n') });
    expect([await node.apply(scratch('/dev/sdb')), mountCommands()]).toEqual([
      expect.stringContaining('needs reboot'),
      [],
    ]);
  });

  it('that the node had before its declaration outlasts it', async () => {
    const { node } = runningNode({ [MOUNTS]: text(SCRATCH), '/scratch': directory() });
    await node.apply(scratch());
    await node.apply([]);
    expect(node.disk.read(MOUNTS)).toBe(SCRATCH);
  });

  it('that is missing gets no files below its mount point', async () => {
    const { node } = runningNode({
      '/etc/fstab': text('server:/ /project nfs defaults 0 0\n'),
      '/project': directory(),
    });
    expect(await node.apply([file('/project/motd', 'new')])).toContain('not mounted');
    expect(node.disk.list('/project')).toEqual([]);
  });
});

describe('a restart', () => {
  function withServices() {
    const { node, systemd } = runningNode({
      '/usr/lib/systemd/system/munge.service': text('ExecStop=/bin/true\n'),
      '/usr/lib/systemd/system/slurmd.service': text('Requires=munge.service\n'),
    });
    systemd.run('systemctl', ['start', 'slurmd.service']);
    systemd.loads.length = 0;
    return { node, systemd };
  }
  const settings = (content: string) => [file('/etc/munge.conf', content, 'restart/munge.service')];

  it('brings back the services that have stopped with it', async () => {
    const { node, systemd } = withServices();
    expect(await node.apply(settings('new'))).toBe('');
    expect(Object.fromEntries(systemd.running)).toEqual({
      'munge.service': 'new',
      'slurmd.service': 'default',
    });
  });

  it('is not repeated for a file that has not changed', async () => {
    const { node, systemd } = withServices();
    await node.apply(settings('new'));
    systemd.loads.length = 0;
    await node.apply([...settings('new'), file('/etc/motd', 'other')]);
    expect(systemd.loads).toEqual([]);
  });

  it('starts no service that an administrator has stopped', async () => {
    const { node, systemd } = withServices();
    systemd.run('systemctl', ['stop', 'munge.service']);
    await node.apply(settings('new'));
    expect([...systemd.running]).toEqual([]);
  });
});

describe('a declared file below a mount point', () => {
  const PATH = '/scratch/motd';
  const DECLARED = file(PATH, 'declared');

  /** The image and the mount each have their own version of the file. The hidden file system is in another folder. */
  function withTwoFileSystems() {
    const { node } = runningNode({ [PATH]: text('image'), '/unmounted/motd': text('server') });
    const { disk, respond } = node;
    node.respond = (words, input) => {
      const before = disk.read(MOUNTS);
      const output = respond(words, input);
      if (disk.read(MOUNTS) === before) return output;
      renameSync(disk.at('/scratch'), disk.at(before === '' ? '/covered' : '/unmounted'));
      renameSync(disk.at(before === '' ? '/unmounted' : '/covered'), disk.at('/scratch'));
      return output;
    };
    const read = (...paths: string[]) => paths.map((path) => disk.read(path));
    return { node, read };
  }

  it('has one original on each file system if a new mount covers it', async () => {
    const { node, read } = withTwoFileSystems();
    await node.apply([DECLARED]);
    await node.apply([DECLARED, ...scratch()]);
    expect(read(PATH, '/covered/motd')).toEqual(['declared', 'declared']);
    await node.apply(scratch());
    expect(read(PATH)).toEqual(['server']);
    for (let run = 0; run < 2; run += 1) await node.apply([]);
    expect(read(PATH, '/unmounted/motd')).toEqual(['image', 'server']);
  });

  it("keeps the mount's original aside if the mount ends first, and later restores the image's", async () => {
    const { node, read } = withTwoFileSystems();
    await node.apply([DECLARED, ...scratch()]);
    for (let run = 0; run < 2; run += 1) await node.apply([DECLARED]);
    expect(read(PATH)).toEqual(['declared']);
    await node.apply([]);
    expect(read(PATH)).toEqual(['image']);
    expect(node.disk.snapshot('/etc/pact/state/manual').join()).toContain('server');
  });
});
