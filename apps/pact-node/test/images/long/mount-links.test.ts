/** Mount points behind links, with the real systemd and real boots. */
import { cpSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { BootedNode } from '../booted.ts';

const { commit, ends, image, name, pact } = declaring(3);

const tmpfs = (options = 'size=1m'): object => ({ source: 'tmpfs', type: 'tmpfs', options });
const MOUNTED = String.raw`findmnt --raw --noheadings --output TARGET,FSTYPE | grep -E '^/(srv|site)' | sort`;

/** Returns the output of pact-node, with its status in the last line. */
async function apply(node: BootedNode): Promise<string> {
  await ends('fetch', 0);
  cpSync(image().at('/run/pact-node/download'), `${node.root}/bundle`);
  return await node.run('pact-node apply --bundle /bundle 2>&1; echo status $?');
}

async function mounted(node: BootedNode): Promise<readonly string[]> {
  return (await node.run(MOUNTED)).match(/.+/gu) ?? [];
}

async function bootedWith(script: string): Promise<BootedNode> {
  const node = new BootedNode(name());
  await node.boot();
  expect(await node.run(`mkdir /site; cd /site; ${script}`)).toBe('');
  return node;
}

describe('a mount point behind a link', { timeout: 600_000 }, () => {
  it('is mounted at once and by a boot, follows a changed link, and goes with its declaration', async () => {
    const node = await bootedWith(
      'mkdir /srv/a /srv/b; for each in a b dangling; do ln -s ../srv/$each .; done',
    );
    const mounts = {
      '/site/a': tmpfs(),
      '/site/b/below': tmpfs('x-systemd.requires=/site/a'),
      '/site/dangling': tmpfs(),
    };
    await commit({ mounts, files: { '/srv/a/file': { content: 'on the mount' } } });
    const all = ['/srv/a tmpfs', '/srv/b/below tmpfs', '/srv/dangling tmpfs'];
    expect(await apply(node)).toMatch(/status 0$/u);
    expect(await mounted(node)).toEqual(all);
    expect(await node.run('cat /site/a/file')).toBe('on the mount');

    expect(await node.boot()).not.toBe('maintenance');
    expect(await mounted(node)).toEqual(all);
    expect(await apply(node)).toMatch(/status 0$/u);

    await node.run('ln -sfn /srv/moved /site/dangling');
    expect(await apply(node)).toMatch(/status 0$/u);
    expect(await mounted(node)).toContain('/srv/moved tmpfs');

    await pact('unset', 'files', '/srv/a/file', '--vcluster', name(), '--now');
    for (const path of Object.keys(mounts))
      await pact('unset', 'mounts', path, '--vcluster', name(), '--now');
    expect(await apply(node)).toMatch(/status 0$/u);
    expect(await mounted(node)).toEqual(['/srv/dangling tmpfs']);
    expect(
      await node.run(
        'find /etc/systemd /run/systemd/generator* -name "*site-*" -o -name "*srv-*" -o -name "pact-mounts*"',
      ),
    ).toBe('');
    expect(await node.boot()).not.toBe('maintenance');
    expect(await mounted(node)).toEqual([]);
  });

  it('is reported, and stops no boot, if the node cannot follow the link', async () => {
    const node = await bootedWith(
      'ln -s loop loop; ln -s /sys/x kernel; ln -s /srv user; chown -h 1000 user',
    );
    await commit({ mounts: { '/site/loop': tmpfs(), '/site/kernel': tmpfs(), '/site/user/x': tmpfs() } });
    const output = await apply(node);
    expect(output).toContain('/site/loop is a loop');
    expect(output).toContain('the link /site/user ');
    expect(output).toContain('the link /site/kernel ');
    expect(await node.boot()).not.toBe('maintenance');
    expect(await mounted(node)).toEqual([]);
  });

  it('stops no boot if the link is new, is on another mount, or belongs to the fstab', async () => {
    const node = await bootedWith(
      'mkdir /srv/disk /srv/image; ln -s /srv/image .; echo tmpfs /site/image tmpfs defaults >/etc/fstab; systemctl daemon-reload',
    );
    const disk = { source: '/srv/disk', type: 'none', options: 'bind' };
    const needy = tmpfs('x-systemd.requires=/site/image');
    await commit({
      mounts: { '/site/new': tmpfs(), '/site/disk': disk, '/site/disk/x': tmpfs(), '/site/needy': needy },
    });
    expect(await apply(node)).toMatch(/status 0$/u);
    const relink = 'umount new disk/x; rmdir new disk/x; ln -s /srv/new new; ln -s /srv/x disk/x';
    expect(await node.run(`cd /site; ${relink}`)).toBe('');
    await commit({ mounts: { '/site/device': { source: 'LABEL=none', type: 'ext4' } } });
    await apply(node);

    expect(await node.boot()).not.toBe('maintenance');
    expect(await mounted(node)).toEqual(expect.arrayContaining(['/site/needy tmpfs', '/srv/new tmpfs']));
    await apply(node);
    expect(await mounted(node)).toContain('/srv/x tmpfs');
  });
});
