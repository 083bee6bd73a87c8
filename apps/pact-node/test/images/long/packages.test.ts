/** Packages with the real apt, dnf and zypper. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { inside, installDebian } from '../debian.ts';
import { MANAGERS, managing } from '../managers.ts';

const { applies, attempt, commit, ends, image, name, pact } = declaring(46);
const PACKAGES = [
  ...['1-1', '2-1'].flatMap((version) => [
    { name: 'libtool9', version },
    {
      name: 'tool',
      version,
      needs: `libtool9 = ${version}`,
      files: { '/etc/tool.conf': 'of the package\n' },
    },
    { name: 'spare', version },
  ]),
  { name: 'plugin', version: '1-1', needs: 'libtool9' },
  { name: 'suite', version: '1-1', needs: 'tool < 2' },
  { name: 'victim', version: '1-1' },
  { name: 'rival', version: '1-1', displaces: 'victim' },
  { name: 'rival', version: '2-1' },
  ...['1-1', '2-1', '3-1'].map((version) => ({ name: 'kernel', version, files: { '/opt/kernel': '' } })),
];
const TWO_ARCHITECTURES = ['x86_64', 'i686'].map((architecture) => ({
  name: 'libx',
  version: '1-1.el9',
  architecture,
  files: { [`/srv/${architecture}`]: architecture },
}));
const installed = () =>
  (existsSync(image().at('/opt')) ? readdirSync(image().at('/opt')) : [])
    .map((each) => `${each} ${String(image().read(`/opt/${each}`))}`)
    .join(', ');
const manage = () => pact('policy', 'set', name(), '--set', 'manage_packages=true');

describe.each(MANAGERS)('%s', { timeout: 240_000 }, (manager) => {
  const { offer, byHand } = managing(manager, image, [
    ...PACKAGES,
    ...(manager === 'dnf'
      ? [...TWO_ARCHITECTURES, { name: 'legacy', version: '1-1', architecture: 'i686' }]
      : []),
  ]);
  beforeEach(() => {
    if (manager === 'apt') installDebian(image());
    offer();
    byHand('install spare=1-1');
  });

  it('only compares by default, and earlier packages fail no other commit', async () => {
    await commit({ packages: { tool: '1-1', spare: '2-1' } });
    image().watch();
    const set = (...args: string[]) =>
      pact('set', ...args, '--vcluster', name(), '--wait', '--wait-timeout=1m');
    expect(await set('files', '/etc/a', '--content=x')).toContain('applied on 1 of 1');
    expect(await set('files', '/etc/b', '--content=x', '--rollout=1', '--healthy-for=1s')).toContain(
      'complete',
    );
    expect(await ends('diff', 1)).toBe(
      'differs: packages spare (has the version 1-1)\ndiffers: packages tool (is not installed)\n',
    );
    await commit({ remove: { packages: ['spare'] } }, `--node=${name()}`);
    expect(await ends('apply', 1)).toContain(
      'packages spare (is installed: the policy does not manage packages)',
    );
    expect(installed()).toBe('spare 1-1');
  });

  it('installs, pins and removes before the files, and goes back step by step', async () => {
    await manage();
    const undoFirst = await applies({
      packages: { tool: '1' },
      remove: { packages: ['spare'] },
      files: { '/etc/tool.conf': { content: 'declared' } },
    });
    if (manager === 'apt') expect(inside(image(), 'grep -c ^Start-Date /var/log/apt/history.log')).toBe('2');
    if (manager === 'dnf') expect(byHand('history list').match(/^ +\d+ \|/gmu)).toHaveLength(2);
    byHand({ apt: 'upgrade', dnf: 'upgrade --nobest' }[manager] ?? 'update');
    expect(installed()).toBe('libtool9 1-1, tool 1-1');
    await pact('unset', 'files', '/etc/tool.conf', '--vcluster', name());
    await applies({ packages: { plugin: '*' } });
    expect(image().read('/etc/tool.conf')).toBe('of the package');
    const undoUpdate = await applies({ packages: { tool: '2-1' } });
    expect(installed()).toBe('libtool9 2-1, plugin 1-1, tool 2-1');
    await undoUpdate();
    expect(installed()).toBe('libtool9 1-1, plugin 1-1, tool 1-1');
    await pact('unset', 'packages', 'tool', '--vcluster', name());
    await ends('apply', 0);
    expect(installed()).toBe('libtool9 1-1, plugin 1-1');
    await undoFirst();
    expect([installed(), image().read('/etc/tool.conf')]).toEqual(['spare 1-1', undefined]);
  });

  it('returns to the former version if any version is declared again', async () => {
    await manage();
    await applies({ packages: { spare: '*' } });
    for (const [change, result] of [
      [{ packages: { spare: '2*' } }, 'spare 2-1'],
      [{ remove: { packages: ['spare'] } }, ''],
    ] as const) {
      const undo = await applies(change);
      expect(installed()).toBe(result);
      await undo();
      expect(installed()).toBe('spare 1-1');
    }
  });

  it('keeps what a declared package needs, and gives an earlier file the original of its package', async () => {
    await manage();
    const undo = await applies({
      packages: { libtool9: '*' },
      files: { '/etc/tool.conf': { content: 'x' }, '/opt/tool': { content: 'x' } },
    });
    await applies({ packages: { tool: '*' } });
    await pact('unset', 'packages', 'libtool9', '--vcluster', name());
    await pact('unset', 'files', '/etc/tool.conf', '/opt/tool', '--vcluster', name());
    await ends('apply', 0);
    expect([installed(), image().read('/etc/tool.conf')]).toEqual([
      'libtool9 2-1, spare 1-1, tool 2-1',
      'of the package',
    ]);
    image().put('/etc/tool.conf', 'manual');
    await undo();
    expect([installed(), image().read('/etc/tool.conf') ?? image().read('/etc/tool.conf.rpmsave')]).toEqual([
      'spare 1-1',
      'manual',
    ]);
  });

  it('refuses a wave if a repository lacks a version that it replaces, unless that is accepted', async () => {
    byHand('install tool=1-1 libtool9=1-1');
    offer(
      PACKAGES.filter(
        (each) => /tool|spare/u.test(each.name) && `${each.name} ${each.version}` !== 'libtool9 1-1',
      ),
    );
    await manage();
    image().watch();
    await pact('set', 'files', '/etc/a', '--content=x', '--vcluster', name(), '--wait', '--wait-timeout=1m');
    const roll = async (...args: string[]): Promise<string> =>
      (
        await attempt(
          'set',
          'packages',
          ...args,
          '--vcluster',
          name(),
          '--rollout=1',
          '--healthy-for=1s',
          '--wait',
        )
      ).stdout;
    expect(await roll('tool', '2-1')).toMatch(
      /reverted on 1 of 1[^]*packages libtool9: failed: no repository has the installed version.*: 1-1\. Add it, or pass --accept-loss package:libtool9/u,
    );
    expect(installed()).toBe('libtool9 1-1, spare 1-1, tool 1-1');
    expect(await roll('spare', '2-1')).toContain('complete');
    expect(await roll('tool', '2-1', '--accept-loss=package:libtool9')).toContain('complete');
    expect(installed()).toBe('libtool9 2-1, spare 2-1, tool 2-1');
  });

  it('installs the older dependencies that a package needs', async () => {
    await manage();
    const undo = await applies({ packages: { suite: '*' } });
    expect(installed()).toBe('libtool9 1-1, spare 1-1, suite 1-1, tool 1-1');
    await undo();
    expect(installed()).toBe('spare 1-1');
  });

  it("removes no other package, whatever the image's settings and language are", async () => {
    byHand('install rival=2-1 victim=1-1 plugin');
    if (manager === 'apt') {
      inside(image(), 'apt-mark auto plugin libtool9');
      image().put('/etc/apt/apt.conf.d/site', 'APT::Get { Purge true; AutomaticRemove true; }; quiet 2;\n');
    } else if (manager === 'dnf')
      image().put('/etc/dnf/dnf.conf', '[main]\nclean_requirements_on_remove=1\ncolor=always\n');
    await manage();
    const undo = await commit({ packages: { rival: '1-1' } });
    expect((await image().run('apply', [], { LANGUAGE: 'de' })).output).toContain(
      'that would remove other packages: victim',
    );
    await undo();
    await applies({ remove: { packages: ['plugin'] } });
    expect(installed()).toBe('libtool9 2-1, rival 2-1, spare 1-1, victim 1-1');
  });

  it('waits while another program has a lock', async () => {
    const hold = async (path: string) => {
      const script =
        'import fcntl, sys; file = open(sys.argv[1], "w"); fcntl.lockf(file, fcntl.LOCK_EX); print(flush=True); input()';
      const holder = spawn('python3', ['-c', script, image().at(path)]);
      onTestFinished(() => void holder.kill());
      await once(holder.stdout, 'data');
      return async (log: string) => {
        await expect
          .poll(() => image().read(log), { timeout: 120_000 })
          .toContain(path.replace(/.*\/(?=\.)/u, ''));
        holder.kill();
      };
    };
    const logging = '#!/bin/bash\n/usr/bin/apt-get "$@" 2>&1 | tee -a /apt.log; exit $PIPESTATUS';
    if (manager === 'apt') image().put('/usr/local/bin/apt-get', logging, 0o755);
    const database =
      manager === 'apt' ? '' : execFileSync('rpm', ['--eval', '%_dbpath'], { encoding: 'utf8' }).trim();
    const locks =
      manager === 'apt'
        ? ['/var/lib/apt/lists/lock', '/var/cache/apt/archives/lock']
        : [`${database}/.rpm.lock`];
    const releases = await Promise.all(locks.map(hold));
    await manage();
    await Promise.all([
      applies({ packages: { spare: '2-1' } }),
      ...releases.map((release) => release(manager === 'apt' ? '/apt.log' : '/run/pact-node/packages.log')),
    ]);
    expect(installed()).toBe('spare 2-1');
  });

  if (manager !== 'apt')
    it(`waits for the lock of another ${manager}`, async () => {
      const [lock, log, words] =
        manager === 'dnf'
          ? ['/var/lib/dnf/rpmdb_lock.pid', '/var/log/dnf.log', 'Waiting for process']
          : ['/run/zypp.pid', '/run/zypper.log', 'has a ZYpp lock'];
      vi.stubEnv('ZYPP_LOGFILE', image().at(log));
      // zypper waits for the end of the process, and not for the removal of its lock.
      const holder = spawn('sleep', ['infinity']);
      onTestFinished(() => void holder.kill());
      image().put(lock, String(holder.pid));
      await manage();
      const release = async () => {
        await expect.poll(() => image().read(log)?.includes(words), { timeout: 120_000 }).toBe(true);
        rmSync(image().at(lock));
        holder.kill();
      };
      await Promise.all([applies({ packages: { spare: '2-1' } }), release()]);
      expect(installed()).toBe('spare 2-1');
    });

  if (manager !== 'zypper')
    it('keeps a dependency from autoremove while it is declared', async () => {
      byHand('install plugin');
      await manage();
      const undo = await applies({ packages: { libtool9: '*' } });
      byHand(manager === 'apt' ? 'remove plugin' : 'remove --noautoremove plugin');
      byHand('autoremove');
      expect(installed()).toBe('libtool9 2-1, spare 1-1');
      await undo();
      byHand('autoremove');
      expect(installed()).toBe('spare 1-1');
    });

  if (manager === 'dnf' && process.arch === 'x64')
    it('takes a name for the native architecture, and names the versions that exist', async () => {
      const architectures = () => ['x86_64', 'i686'].flatMap((each) => image().read(`/srv/${each}`) ?? []);
      await manage();
      await commit({ packages: { libx: '1-1' } });
      expect(await ends('apply', 1)).toContain('The repositories have 1-1.el9');
      await applies({ packages: { libx: '1-1.el9' } });
      expect(architectures()).toEqual(['x86_64']);
      await pact('unset', 'packages', 'libx', '--vcluster', name());
      await ends('apply', 0);
      byHand('install libx.i686');
      const undo = await applies({ packages: { libx: '*' } });
      expect(architectures()).toEqual(['x86_64', 'i686']);
      await undo();
      expect(architectures()).toEqual(['i686']);
      byHand('install libx.x86_64');
      const undoRemoval = await applies({ remove: { packages: ['libx'] } });
      expect(architectures()).toEqual([]);
      await undoRemoval();
      expect(architectures()).toEqual(['x86_64', 'i686']);
    });

  if (manager === 'dnf' && process.arch === 'x64')
    it('takes a name for the foreign package if there is no other, or if it only compares', async () => {
      byHand('install libx.i686 legacy');
      await commit({ packages: { libx: '*', legacy: '1-1' } });
      await ends('apply', 0);
      await ends('diff', 0);
      byHand('clean all');
      await manage();
      await ends('apply', 0);
      expect(image().read('/srv/x86_64')).toBe('x86_64');
      await ends('diff', 0);
      await pact('unset', 'packages', 'legacy', '--vcluster', name());
      await ends('apply', 0);
      expect(installed()).toContain('legacy 1-1');
    });

  if (manager === 'apt')
    it('names a failed refresh as the cause', async () => {
      rmSync(image().at('/repository/Packages'));
      await manage();
      await commit({ packages: { spare: '4-1' } });
      expect(await ends('apply', 1)).toMatch(
        /packages spare \(failed: .*refresh of the repositories has failed: .*repository/u,
      );
    });

  if (manager === 'dnf')
    it('keeps the oldest kernel at the limit of the image', async () => {
      image().put('/etc/dnf/dnf.conf', '[main]\ninstallonly_limit=2\n');
      byHand('install kernel=1-1 kernel=2-1');
      await manage();
      await applies({ packages: { kernel: '3-1' } });
      expect(byHand('list --installed kernel').match(/\b\d-1\b/gu)).toEqual(['1-1', '2-1', '3-1']);
    });

  if (manager === 'apt')
    it('refuses a package that takes over all files of another one, until that is removed', async () => {
      byHand('install victim');
      const control = 'Package: heir\nVersion: 1-1\nArchitecture: all\nReplaces: spare, victim (<< 2)\n';
      image().put('/heir/DEBIAN/control', `${control}Maintainer: root\nDescription: for tests\n`);
      image().put('/heir/opt/victim', 'of heir');
      inside(
        image(),
        `cd /repository; dpkg-deb --build /heir heir.deb
        printf '\n%sFilename: ./heir.deb\nSize: %s\nSHA256: %.64s\n' '${control}' $(wc -c <heir.deb) "$(sha256sum heir.deb)" >>Packages`,
      );
      await manage();
      await commit({ packages: { heir: '*' } });
      expect(await ends('apply', 1)).toContain('that would replace all files of the package victim');
      expect(installed()).toBe('spare 1-1, victim 1-1');
      await applies({ remove: { packages: ['victim'] } });
      expect(installed()).toBe('spare 1-1, victim of heir');
    });

  if (manager === 'apt')
    it('removes no package that has arrived after the plan', async () => {
      byHand('install libtool9');
      // This stands for another apt, which gets the lock first.
      image().put(
        '/usr/local/bin/apt-get',
        `#!/bin/sh
        case $* in *--simulate*) ;; *) dpkg --install /repository/plugin_1-1.deb ;; esac
        exec /usr/bin/apt-get "$@"`,
        0o755,
      );
      await manage();
      await commit({ remove: { packages: ['libtool9'] } });
      expect(await ends('apply', 1)).toContain('the plan did not remove plugin');
      expect(installed()).toBe('libtool9 2-1, plugin 1-1, spare 1-1');
    });

  it('refuses a removal that takes others with it, and a commit with an unknown package', async () => {
    byHand('install plugin');
    await manage();
    await commit({ remove: { packages: ['libtool9'] } });
    expect(await ends('apply', 1)).toContain(
      'packages libtool9 (failed: that would remove other packages: plugin)',
    );
    await commit({ packages: { tool: '*', 'plug.n': '*' } });
    expect(await ends('apply', 1)).toMatch(/packages tool \(failed: .*plug\.n/u);
    await commit({ packages: { spare: '2-1' } });
    await ends('apply', 1);
    expect(installed()).toBe('libtool9 2-1, plugin 1-1, spare 2-1');
  });
});
