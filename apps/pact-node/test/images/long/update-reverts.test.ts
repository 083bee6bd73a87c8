/** The packages that a node saves for a revert, with the real managers. dpkg's own status is the oracle for conffiles. */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { adopting } from '../adopting.ts';
import { debianWith, inside, installDebian } from '../debian.ts';
import { MANAGERS, managing } from '../managers.ts';

const { adopt, applies, attempt, ends, image, name, pact } = adopting(22);

const withRepack = debianWith('dpkg-repack');

/** Returns a function that reverts the declaration. */
async function declareVersion(gate: string): Promise<() => Promise<void>> {
  await pact('policy', 'set', name(), '--set', 'manage_packages=true');
  return await applies({ packages: { gate } });
}

describe('dpkg-maintscript-helper', { timeout: 480_000 }, () => {
  const conffiles = (text: string, names: string) =>
    Object.fromEntries(names.split(' ').map((each) => [`/etc/gate/${each}`, `${text}\n`]));
  const script = [
    '#!/bin/sh -e',
    ...[
      ...['removed', 'rewritten', 'untouched'].map((each) => `rm_conffile /etc/gate/${each}`),
      ...['moved', 'tuned'].map((each) => `mv_conffile /etc/gate/${each} /etc/gate/${each}2`),
    ].map((words) => `dpkg-maintscript-helper ${words} 2~ -- "$@"`),
    '',
  ].join('\n');
  const old = {
    name: 'gate',
    version: '1',
    files: {
      ...conffiles('open 1', 'deleted moved removed rewritten tuned untouched'),
      '/DEBIAN/preinst': '#!/bin/sh\n! test -e /refuse\n',
    },
  };
  const fresh = {
    name: 'gate',
    version: '2',
    files: { ...conffiles('open 2', 'moved2 tuned2'), '/DEBIAN/preinst': script, '/DEBIAN/postinst': script },
  };
  const { offer, byHand } = managing('apt', image, [old]);
  const inGate = (command: string) => inside(image(), `cd /etc/gate; ${command}`);
  const contents = () => inGate('grep . $(ls | grep -vF .dpkg-)').trim().split('\n');
  const status = () => inGate("dpkg-query --show --showformat='${Version} ${Conffiles}' gate");

  /** Returns dpkg's status before the adoption. */
  function install(offered: Parameters<typeof offer>[0]): string {
    installDebian(image(), withRepack);
    offer();
    byHand('install gate');
    inGate('for each in moved removed rewritten tuned; do echo my $each >$each; done; chmod 600 removed');
    inGate('rm deleted; echo stale >untouched.dpkg-bak');
    offer(offered);
    return status();
  }

  for (const source of ['the mirror', 'dpkg-repack'])
    it(`restores removed and renamed conffiles with a package from ${source}`, async () => {
      const before = install(source === 'the mirror' ? [old, fresh] : [fresh]);
      const revert = await adopt();
      inGate('echo later >rewritten; echo later >new; mv new tuned2');
      await revert();
      expect(contents()).toEqual([
        'moved:my moved',
        'removed:my removed',
        'rewritten:later',
        'tuned:later',
        'untouched:open 1',
      ]);
      expect([status(), inGate('stat --format=%a removed').trim()]).toEqual([before, '600']);
      await adopt();
      expect(contents()).toEqual(['moved2:my moved', 'tuned2:later']);
    });

  it('leaves the files in place if the revert fails, and reports a lost edit', async () => {
    install([old, fresh]);
    await ends('updates', 1);
    const output = await pact('updates', 'adopt', '--vcluster', name(), '--now');
    await ends('apply', 0);
    inGate('touch /refuse; rm rewritten.dpkg-bak');
    await pact('rollback', '--change', /committed (\d+)/u.exec(output)?.[1] ?? output, '--now');
    await ends('apply', 1);
    expect(contents()).toEqual(['moved2:my moved', 'tuned2:my tuned']);
    inGate('rm /refuse');
    expect(await ends('apply', 1)).toContain(
      'packages gate (failed: cannot restore the edits of /etc/gate/rewritten',
    );
    inGate('touch rewritten');
    await ends('apply', 0);
    expect(contents()).toEqual([
      'moved:my moved',
      'removed:my removed',
      'rewritten:open 1',
      'tuned:my tuned',
      'untouched:open 1',
    ]);
  });
});

describe.each(['dnf', 'zypper'].filter((each) => MANAGERS.includes(each)))(
  'rpm, with %s',
  { timeout: 480_000 },
  (manager) => {
    const configs = (text: string, names: string): Record<string, string> =>
      Object.fromEntries(names.split(' ').map((each) => [`/etc/gate/${each}`, `${text}\n`]));
    const replacedConfigs = Object.keys(configs('', 'gone later new replaced twice'));
    const versions = [
      {
        name: 'gate',
        version: '1-1',
        replacedConfigs,
        files: configs('open 1', 'dropped gone later replaced twice'),
      },
      { name: 'gate', version: '2-1', replacedConfigs, files: configs('open 2', 'later new replaced twice') },
    ];
    const { offer, byHand } = managing(manager, image, versions);
    const contents = (names: string) => names.split(' ').map((each) => image().read(`/etc/gate/${each}`));

    function edit(text: string, names: string): void {
      for (const [path, content] of Object.entries(configs(text, names))) image().put(path, content);
    }

    function install(): void {
      offer();
      byHand('install gate=1-1');
      edit('mine', 'dropped gone new replaced twice');
    }

    it('restores the files that were moved aside, and keeps later edits', async () => {
      install();
      await ends('apply', 0);
      const revert = await adopt();
      expect(contents('dropped.rpmsave new.rpmorig replaced')).toEqual(['mine', 'mine', 'open 2']);
      edit('since', 'later twice');
      await revert();
      expect(image().read('/opt/gate')).toBe('1-1');
      expect(contents('dropped gone new replaced')).toEqual(['mine', 'mine', 'mine', 'mine']);
      expect(contents('later twice twice.rpmsave-earlier')).toEqual(['since', 'since', 'mine']);
    });

    it('reports a lost edit after the revert of a declared version', async () => {
      install();
      const revert = await declareVersion('2-1');
      rmSync(image().at('/etc/gate/dropped.rpmsave'));
      await expect(revert()).rejects.toThrow('cannot restore the edits of /etc/gate/dropped');
      expect(contents('dropped gone replaced')).toEqual(['open 1', 'mine', 'mine']);
      edit('mine', 'dropped');
      await ends('apply', 0);
    });
  },
);

describe.each(MANAGERS)('%s', { timeout: 480_000 }, (manager) => {
  const [old, fresh] = ['1-1', '2-1'].map((version) => ({ name: 'beat', version })) as [
    { name: string; version: string },
    { name: string; version: string },
  ];
  const { offer, byHand } = managing(manager, image, [old]);

  function renameOldFile(): void {
    if (manager === 'apt') {
      inside(
        image(),
        'cd /repository; mv beat_1-1.deb beat_one_any.deb; sed -i s/beat_1-1.deb/beat_one_any.deb/ Packages',
      );
      return;
    }
    const source = image().read(`/etc/${manager === 'dnf' ? 'yum.repos.d' : 'zypp/repos.d'}/site.repo`);
    const cwd = /file:\/\/(.*)/u.exec(source ?? '')?.[1];
    execFileSync('sh', ['-ec', 'mv RPMS/*/beat-1-1.noarch.rpm beat-1-noarch.rpm; createrepo_c .'], { cwd });
  }

  it('saves a file whose name lacks the release', async () => {
    if (manager === 'apt') installDebian(image());
    offer();
    byHand('install beat');
    offer([old, fresh]);
    renameOldFile();
    await ends('apply', 0);
    const revert = await adopt();
    offer([fresh]);
    await ends('updates', 0);
    await revert();
    expect(image().read('/opt/beat')).toBe('1-1');
  });

  if (manager === 'dnf')
    it("does not take a plugin's line for security information", async () => {
      offer();
      byHand('install beat');
      offer([old, fresh]);
      image().put(
        '/plugins/talk.py',
        "import dnf\nclass Talk(dnf.Plugin):\n  name = 'talk'\n  def sack(self): print('holding back a kernel')\n",
      );
      image().put(
        '/etc/dnf/dnf.conf',
        `${readFileSync('/etc/dnf/dnf.conf', 'utf8')}\npluginpath=${image().at('/plugins')}\n`,
      );
      expect(byHand('--quiet repoquery beat')).toContain('holding back');
      await ends('apply', 0);
      await ends('updates', 1);
      expect((await attempt('updates', '--security', '--vcluster', name())).stdout).toContain(
        '1 node: 1 unknown',
      );
    });
});

describe('remove-on-upgrade', { timeout: 480_000 }, () => {
  const paths = ['deleted', 'edited', 'untouched'].map((each) => `/etc/gate/${each}`);
  const old = {
    name: 'gate',
    version: '1',
    files: Object.fromEntries(paths.map((path) => [path, 'open\n'])),
  };
  const fresh = { name: 'gate', version: '2', removedOnUpgrade: paths };
  const { offer, byHand } = managing('apt', image, [old]);
  const upgrades = { 'an adoption': adopt, 'a declared version': () => declareVersion('2') };

  it.each(Object.entries(upgrades))('the revert of %s restores the edits', async (_, upgrade) => {
    installDebian(image());
    offer();
    byHand('install gate');
    inside(image(), 'cd /etc/gate; rm deleted; echo admins >edited');
    offer([old, fresh]);
    const revert = await upgrade();
    expect(image().read('/etc/gate/edited.dpkg-old')).toBe('admins');
    await revert();
    expect(image().read('/opt/gate')).toBe('1');
    expect(paths.map((path) => image().read(path))).toEqual([undefined, 'admins', 'open']);
  });
});
