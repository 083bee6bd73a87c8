/** The tables "Edits of the image" and "Paths with built-in actions" of docs/guides/files.md. */
import { describe, expect, it } from 'vitest';
import { moduleKind } from '../../src/kinds/commands/effects.ts';
import { file } from '../bundles.ts';
import { BOB, directory, failWith, text } from '../paths/disk.ts';
import { edit, folder, ModelNode, purge } from './node.ts';

describe('an edit of the image', () => {
  const PATH = '/srv/conf';

  it('sets only the mode and the owner, and its undo restores them', async () => {
    const node = new ModelNode({ [PATH]: text('image') });
    await node.apply([edit(PATH, { mode: 0o600, owner: 'bob:bob' })]);
    expect(node.disk.snapshot(PATH)).toEqual([`${PATH} ${BOB}:${BOB} 600 image`]);
    await node.apply([]);
    expect(node.disk.snapshot(PATH)).toEqual([`${PATH} 0:0 644 image`]);
  });

  it('puts lines in the place of the first match, and its undo keeps other changes', async () => {
    const node = new ModelNode({ [PATH]: text('a\nUMASK 022\nb\n#UMASK 0\n') });
    await node.apply([edit(PATH, {}, 'UMASK 027\n', { edit: 'lines', replaces: ['^#?UMASK'] })]);
    expect(node.disk.read(PATH)).toBe('a\nUMASK 027\nb\n');
    node.disk.add({ [PATH]: text('manual\na\nUMASK 027\nb\n') });
    await node.apply([]);
    expect(node.disk.read(PATH)).toBe('manual\na\nUMASK 022\nb\n#UMASK 0\n');
  });

  it('inserts and updates a block, and its undo removes the block', async () => {
    const node = new ModelNode({ [PATH]: text('image\n') });
    for (const block of ['first\n', 'second\n']) {
      await node.apply([edit(PATH, {}, block, { edit: 'block' })]);
      expect(node.disk.read(PATH)?.replaceAll(/^#.+/gmu, '#')).toBe(`image\n#\n${block}#\n`);
    }
    await node.apply([]);
    expect(node.disk.read(PATH)).toBe('image\n');
  });

  it('renames a directory that a link replaces, and its undo renames it back', async () => {
    const node = new ModelNode({ [`${PATH}/file`]: text('image'), '/opt/file': text('linked') });
    const before = node.disk.snapshot('/srv');
    await node.apply([{ type: 'link', path: PATH, target: '../opt' }]);
    expect([node.disk.read(`${PATH}/file`), node.disk.read('/srv/.pact-former-conf/file')]).toEqual([
      'linked',
      'image',
    ]);
    await node.apply([]);
    expect(node.disk.snapshot('/srv')).toEqual(before);
  });

  it('purges undeclared files except in declared subdirectories, and its undo moves them back', async () => {
    const node = new ModelNode({ '/srv/stray': text('undeclared', BOB), '/srv/sub/kept': text('') });
    const before = node.disk.snapshot('/srv');
    await node.apply([purge('/srv'), folder('/srv/sub'), file(PATH, 'new')]);
    expect([node.disk.list('/srv'), node.disk.list('/srv/sub')]).toEqual([['conf', 'sub'], ['kept']]);
    expect(node.disk.snapshot('/etc/pact/state/purged').join()).toContain('undeclared');
    await node.apply([]);
    expect(node.disk.snapshot('/srv')).toEqual(before);
  });
});

describe('a path with a built-in action', () => {
  it.each([
    ['/etc/udev/rules.d/90-site.rules', 'udevadm control --reload; udevadm trigger'],
    ['/etc/ld.so.conf', 'ldconfig'],
    ['/etc/ld.so.conf.d/site.conf', 'ldconfig'],
    ['/usr/local/share/ca-certificates/site.crt', 'update-ca-certificates'],
    ['/etc/pki/ca-trust/source/anchors/site.pem', 'update-ca-trust'],
  ])('%s runs "%s" after a change and after its undo', async (path, command) => {
    const node = new ModelNode({ '/run/udev/control': text('') }, { isLive: true });
    for (const items of [[file(path, 'new')], []]) {
      expect(await node.apply(items)).toBe('');
      expect(node.commands.splice(0).filter((each) => each.includes(command))).toHaveLength(1);
    }
  });

  it('tmpfiles.d creates its paths, and its undo restores attributes and settings, and removes empty paths', async () => {
    const node = new ModelNode(
      { '/srv/old': directory(), '/sys/pages': text('[always] never') },
      { isLive: true },
    );
    node.respond = (words) => {
      if (words.join(' ') === 'systemd-tmpfiles --create /etc/tmpfiles.d/site.conf')
        node.disk.add({
          '/srv/old': directory(BOB, 0o700),
          '/srv/empty': directory(),
          '/srv/used/data': text(''),
          '/sys/pages': text('always [never]'),
        });
    };
    const lines = 'd /srv/old 0700 bob bob\nd /srv/empty\nd /srv/used\nw /sys/pages - - - - never\n';
    expect([await node.apply([file('/etc/tmpfiles.d/site.conf', lines)]), await node.apply([])]).toEqual([
      '',
      '',
    ]);
    expect([node.disk.list('/srv'), node.disk.permissions('/srv/old'), node.disk.read('/sys/pages')]).toEqual(
      [['old', 'used'], '0:0 755', 'always'],
    );
  });

  it.each(['/etc/modules', '/etc/modules-load.d/site.conf'])('%s loads its modules', async (path) => {
    const node = new ModelNode({}, { isLive: true });
    await node.apply([file(path, '# storage\nlustre\n')]);
    expect(node.commands.filter((each) => each.startsWith('modprobe'))).toEqual([
      'modprobe --use-blacklist lustre',
    ]);
  });

  // A whole run sees loaded modules only on the real root file system.
  it('the undo of modules unloads only the new ones, and needs a reboot if they are in use', async () => {
    const node = new ModelNode({}, { isLive: true });
    const undo = async (name: string, wasLoaded: boolean) =>
      moduleKind.restore?.({ declared: { name }, observed: true, scene: { host: node.host } } as never, [
        wasLoaded,
      ]);
    await undo('old', true);
    await undo('new', false);
    expect(node.commands).toEqual(['modprobe --remove new']);
    node.respond = failWith('EBUSY');
    await expect(undo('busy', false)).rejects.toMatchObject({ reason: { code: 'needsReboot' } });
  });
});
