/** Packages with the real apt, and with the real dnf. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { RELEASE } from '../../../../scripts/cluster/systems.ts';
import { buildAptRepository, buildDnfRepository } from '../../../../scripts/lib/test-packages.ts';
import { declaring } from '../node/declaring.ts';
import { borrowPrograms, debianWith, inside, installDebian } from './debian.ts';

const { applies, attempt, commit, ends, image, name, pact } = declaring();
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
const installed = () =>
  (existsSync(image().at('/opt')) ? readdirSync(image().at('/opt')) : [])
    .map((each) => `${each} ${String(image().read(`/opt/${each}`))}`)
    .join(', ');
const manage = () => pact('policy', 'set', name(), '--set', 'manage_packages=true');

describe.each(RELEASE === 'bullseye' ? ['apt'] : ['apt', 'dnf'])('%s', { timeout: 240_000 }, (manager) => {
  const repository = mkdtempSync(join(tmpdir(), 'pact-packages-'));
  const byHand = (words: string) =>
    manager === 'apt'
      ? inside(image(), `apt-get update; apt-get --yes ${words}`)
      : execFileSync(
          'dnf',
          [
            `--installroot=${image().root}`,
            `--setopt=pluginconfpath=${image().at('/etc/dnf/plugins')}`,
            '--assumeyes',
            ...words.replaceAll('=', '-').split(' '),
          ],
          { encoding: 'utf8', stdio: 'pipe' },
        );

  beforeAll(() => (manager === 'apt' ? buildAptRepository : buildDnfRepository)(repository, PACKAGES));
  if (manager === 'dnf' && RELEASE === 'sid') beforeAll(() => borrowPrograms(debianWith(), 'dnf', 'rpm'));
  afterAll(() => rmSync(repository, { recursive: true }));
  beforeEach(() => {
    if (manager === 'apt') {
      installDebian(image());
      cpSync(repository, image().at('/repository'), { recursive: true });
      image().put('/etc/apt/sources.list', 'deb [trusted=yes] file:/repository ./\n');
    } else {
      image().put(
        '/etc/yum.repos.d/site.repo',
        `[site]\nname=site\nbaseurl=file://${repository}\ngpgcheck=0\n`,
      );
      image().put(
        '/etc/dnf/plugins/versionlock.conf',
        `[main]\nenabled=1\nlocklist=${image().at('/etc/dnf/plugins/versionlock.list')}\n`,
      );
      image().put('/etc/dnf/plugins/versionlock.list', '');
    }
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
    else expect(byHand('history list').match(/^ +\d+ \|/gmu)).toHaveLength(2);
    byHand(manager === 'apt' ? 'upgrade' : 'upgrade --nobest');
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
    const pruned = mkdtempSync(join(tmpdir(), 'pact-packages-'));
    onTestFinished(() => rmSync(pruned, { recursive: true }));
    const kept = PACKAGES.filter(
      (each) => /tool|spare/u.test(each.name) && `${each.name} ${each.version}` !== 'libtool9 1-1',
    );
    (manager === 'apt' ? buildAptRepository : buildDnfRepository)(pruned, kept);
    if (manager === 'apt') cpSync(pruned, image().at('/repository'), { recursive: true });
    else
      image().put('/etc/yum.repos.d/site.repo', `[site]\nname=site\nbaseurl=file://${pruned}\ngpgcheck=0\n`);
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
      /undone on 1 of 1[^]*packages libtool9: failed: no repository has the installed version.*: 1-1\. Add it, or pass --accept-loss package:libtool9/u,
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
    } else image().put('/etc/dnf/dnf.conf', '[main]\nclean_requirements_on_remove=1\ncolor=always\n');
    await manage();
    const undo = await commit({ packages: { rival: '1-1' } });
    expect((await image().run('apply', [], { LANGUAGE: 'de' })).output).toContain(
      'that would remove other packages: victim',
    );
    await undo();
    await applies({ remove: { packages: ['plugin'] } });
    expect(installed()).toBe('libtool9 2-1, rival 2-1, spare 1-1, victim 1-1');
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
