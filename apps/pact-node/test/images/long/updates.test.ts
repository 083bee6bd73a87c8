/** Package updates with the real apt, dnf and zypper. Each package writes its version to /opt, which is the oracle. */
import { once } from 'node:events';
import { chmodSync, createReadStream, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { inside, installDebian } from '../debian.ts';
import { MANAGERS, managing } from '../managers.ts';
import { signedMirror } from '../signed-mirror.ts';

const { applies, attempt, commit, ends, image, name, pact } = declaring(32);

const tool = (version: string) => [
  { name: 'libtool9', version },
  { name: 'tool', version, needs: `libtool9 = ${version}` },
];
const OLD = [...tool('1-1'), { name: 'crypto', version: '1.9-1' }, { name: 'spare', version: '1-1' }];
const JANUARY = [
  ...OLD,
  ...tool('2-1'),
  { name: 'crypto', version: '1.10-1', needs: 'helper', isSecurity: true },
  { name: 'helper', version: '1-1' },
  { name: 'spare', version: '2-1' },
];
const FEBRUARY = [
  ...JANUARY,
  { name: 'crypto', version: '1.11-1', needs: 'helper', isSecurity: true },
  { name: 'helper', version: '2-1' },
];
const AT_FIRST = 'crypto 1.9-1, libtool9 1-1, spare 1-1, tool 1-1';

const installed = () =>
  readdirSync(image().at('/opt'))
    .map((each) => `${each} ${String(image().read(`/opt/${each}`))}`)
    .join(', ');
const listing = async (status = 1) => (await ends('updates', status)).replaceAll('.noarch', '');
const manage = () => pact('policy', 'set', name(), '--set', 'manage_packages=true');

/** Returns a function that reverts the adoption on the node. */
async function adopt(...flags: string[]) {
  const output = await pact('updates', 'adopt', '--vcluster', name(), '--now', ...flags);
  return async () => {
    await pact('rollback', '--change', /committed (\d+)/u.exec(output)?.[1] ?? output, '--now');
    await ends('apply', 0);
  };
}

describe.each(MANAGERS)('%s', { timeout: 480_000 }, (manager) => {
  const { offer, byHand } = managing(manager, image, OLD);
  const { publish, key, source } = signedMirror(manager, image);
  beforeEach(async () => {
    if (manager === 'apt') installDebian(image());
    offer();
    byHand('install tool crypto spare');
    publish(JANUARY);
    await applies({ files: source() });
  }, 240_000);

  it('lists the updates, installs the adopted versions after the mirror has moved on, and reverts them', async () => {
    await applies({ files: key() });
    expect((await listing()).trim().split('\n')).toEqual([
      'crypto 1.9-1 -> 1.10-1 (security)',
      'helper new -> 1-1 (needed by a security update)',
      'libtool9 1-1 -> 2-1',
      'spare 1-1 -> 2-1',
      'tool 1-1 -> 2-1',
    ]);
    expect(installed()).toBe(AT_FIRST);
    const revert = await adopt('--security');
    publish(FEBRUARY);
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.10-1, helper 1-1, libtool9 1-1, spare 1-1, tool 1-1');
    await revert();
    expect(installed()).toBe(AT_FIRST);

    rmSync(image().at('/mirror'), { recursive: true });
    expect(await listing(3)).toContain('unknown: ');
    expect((await attempt('updates', '--vcluster', name())).stdout).toContain('cannot read its repositories');
  });

  it('trusts no key that only the mirror offers', async () => {
    expect(await listing(3)).toContain('unknown: ');
  });

  it("replaces a month's updates with the next ones, and downgrades only for a revert", async () => {
    await applies({ files: key() });
    await listing();
    await adopt();
    byHand('remove spare');
    await ends('apply', 0);
    expect(await listing(0)).toBe('up to date\n');
    if (manager === 'apt')
      expect(inside(image(), 'apt-mark showauto helper libtool9 tool')).toBe('helper\nlibtool9');
    publish(FEBRUARY);
    await listing();
    const revert = await adopt();
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.11-1, helper 2-1, libtool9 2-1, tool 2-1');
    await revert();
    expect(installed()).toBe('crypto 1.10-1, helper 1-1, libtool9 2-1, tool 2-1');
    byHand('install crypto=1.11-1');
    await ends('apply', 0);
    await pact('node', 'assign', name(), `${name()}-spare`, '--create');
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.11-1, helper 1-1, libtool9 2-1, tool 2-1');
  });

  it('reverts to the month before on a node that has installed both at once', async () => {
    await applies({ files: key() });
    await listing();
    const revertFirst = await adopt('--security');
    publish(FEBRUARY);
    await listing();
    const revertSecond = await adopt('--security');
    publish(OLD);
    await ends('apply', 1);
    publish(JANUARY);
    expect(await listing()).toContain('held back by the adopted version 1.11-1');
    publish(FEBRUARY);
    await ends('apply', 0);
    await revertSecond();
    expect(installed()).toBe('crypto 1.10-1, helper 1-1, libtool9 1-1, spare 1-1, tool 1-1');
    await revertFirst();
    expect(installed()).toBe(AT_FIRST);
  });

  it('takes a sibling along that the adoption lacks, or has in an older version', async () => {
    publish([...JANUARY, ...tool('3-1')]);
    await applies({ files: key() });
    await listing();
    const revert = await adopt('libtool9=2-1');
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.9-1, libtool9 2-1, spare 1-1, tool 2-1');
    await revert();
    await adopt('libtool9=3', 'tool=2-1');
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.9-1, libtool9 3-1, spare 1-1, tool 3-1');
  });

  it('holds back an update that would remove a package of this node, until that allows it', async () => {
    publish([...JANUARY, { name: 'plugin', version: '1-1', needs: 'spare = 1-1' }]);
    await manage();
    await applies({ files: key(), remove: { packages: [manager === 'apt' ? 'tool:i386' : 'tool.i686'] } });
    await listing();
    await adopt();
    byHand('install plugin');
    await ends('apply', 0);
    expect(installed()).toContain('plugin 1-1, spare 1-1, tool 2-1');
    expect(await listing()).toContain('spare 1-1 -> 2-1 (held back by a conflict');
    publish([...JANUARY, { name: 'plugin', version: '5-1', needs: 'spare' }]);
    await adopt('plugin=5-1');
    await ends('apply', 0);
    expect(installed()).toContain('spare 2-1');
  });

  if (manager !== 'apt')
    it("follows a renamed package, and lists a fix that the manager's settings exclude", async () => {
      const renamed = { name: 'renamed', version: '2-1', displaces: 'spare', tags: 'Provides: spare' };
      publish([...OLD, renamed, { name: 'crypto', version: '2-1', isSecurity: true }]);
      await applies({ files: key() });
      if (manager === 'dnf') image().put('/etc/dnf/dnf.conf', '[main]\nexclude=crypto\n');
      else byHand('addlock crypto');
      expect(await listing()).toMatch(
        /^crypto 1.9-1 -> 2-1 \(security; held back by a setting.*\nrenamed new -> 2-1\nspare 1-1 -> replaced$/mu,
      );
      const revert = await adopt();
      await ends('apply', 0);
      expect(installed()).toBe('crypto 1.9-1, libtool9 1-1, renamed 2-1, tool 1-1');
      await revert();
      expect(installed()).toBe(AT_FIRST);
    });

  if (manager === 'apt')
    it('reverts while the mirror is down, although its lists have the previous versions', async () => {
      const server = createServer(({ url = '' }, response) => {
        createReadStream(image().at(decodeURIComponent(url)))
          .on('error', () => response.writeHead(404).end())
          .pipe(response);
      }).listen(0, '127.0.0.1');
      onTestFinished(() => void server.close());
      await once(server, 'listening');
      // Otherwise, apt would download as root.
      chmodSync(image().root, 0o755);
      const lines = ['main', 'security'].map(
        (suite) =>
          `deb [trusted=yes] http://127.0.0.1:${(server.address() as AddressInfo).port}/mirror/${suite} ./\n`,
      );
      await applies({ files: { '/etc/apt/sources.list': { content: lines.join('') } } });
      await listing();
      const revert = await adopt();
      await ends('apply', 0);
      expect(installed()).toContain('crypto 1.10-1');
      server.close().closeAllConnections();
      await revert();
      expect(installed()).toBe(AT_FIRST);
    });

  if (manager === 'apt')
    it('leaves a phased update to apt, and takes the fix of the security pocket', async () => {
      const phased = (name: string) => ({ name, version: '2-1', fields: 'Phased-Update-Percentage: 0\n' });
      publish([
        ...OLD,
        phased('spare'),
        phased('crypto'),
        { name: 'crypto', version: '1.10-1', isSecurity: true },
      ]);
      image().put('/etc/machine-id', `${'a'.repeat(32)}\n`);
      // apt takes every update in a chroot.
      image().put('/etc/apt/apt.conf.d/no-chroot', 'Dir::Bin::ischroot "/bin/false";\n');
      await applies({ files: key() });
      // apt 2.2 gives a phased version a low priority, so the fix is its candidate.
      const fix =
        process.env['PACT_TEST_SYSTEM'] === 'bullseye' ? '-> 1.10-1 (security)' : '--security takes 1.10-1';
      expect((await listing()).split('\n').slice(0, 2)).toEqual([
        expect.stringContaining(fix),
        'spare 1-1 -> 2-1 (held back by its phasing)',
      ]);
      await adopt('--security');
      await ends('apply', 0);
      expect(installed()).toBe('crypto 1.10-1, libtool9 1-1, spare 1-1, tool 1-1');
    });

  it('lets a pin win, and ends a pin without a downgrade', async () => {
    await manage();
    await applies({ files: key() });
    await listing();
    await adopt();
    await applies({ packages: { tool: '1-1', spare: '2-1' } });
    expect(installed()).toBe('crypto 1.10-1, helper 1-1, libtool9 1-1, spare 2-1, tool 1-1');
    expect(await listing()).toBe(
      'libtool9 1-1 -> 2-1 (held back by the pin of tool)\ntool 1-1 -> 2-1 (held back by the pin of tool)\n',
    );
    // A downgrade in between would fail.
    publish(JANUARY.filter((each) => each !== OLD.at(-1)));
    for (const each of ['tool', 'spare']) await pact('unset', 'packages', each, '--vcluster', name());
    await ends('apply', 0);
    expect(installed()).toBe('crypto 1.10-1, helper 1-1, libtool9 2-1, spare 2-1, tool 2-1');
  });

  it('reports a failed install script until its revert, also for a declared package', async () => {
    publish([...OLD, { name: 'spare', version: '2-1', failsAfterUnpacking: true }]);
    await applies({ files: key() });
    await listing();
    const revert = await adopt();
    expect(await ends('apply', 1)).toMatch(/updates \(failed: .*spare.*script/u);
    await ends('apply', 1);
    expect(await listing()).toContain('not completely installed: spare');
    await revert();
    expect(installed()).toBe(AT_FIRST);

    await manage();
    const undo = await commit({ packages: { spare: '2-1' } });
    expect(await ends('apply', 1)).toMatch(/packages spare \(failed: .*script/u);
    expect(await ends('apply', 1)).toMatch(/packages spare \(failed: .*script/u);
    await undo();
    expect(installed()).toBe(AT_FIRST);
  });
});
