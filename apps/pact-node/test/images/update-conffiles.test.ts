/** A revert keeps an edited conffile, with the real apt and dpkg-repack. dpkg's own status is the oracle. */
import { rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { adopting, SAVED } from './adopting.ts';
import { debianWith, inside, installDebian } from './debian.ts';
import { managing } from './managers.ts';

const { adopt, adoptAndRevert, applies, image } = adopting(4);

const withRepack = debianWith('dpkg-repack');

describe('dpkg-repack', { timeout: 480_000 }, () => {
  const FILES = ['declared', 'edited', 'linked', 'same', 'untouched', 'gone/deleted'];
  /** The file `same` is equal in all versions. As with debhelper, `md5sums` lists no conffile. */
  const gate = (version: string) => ({
    name: 'gate',
    version,
    files: {
      '/DEBIAN/md5sums': `${'a'.repeat(32)}  opt/gate\n`,
      ...Object.fromEntries(
        FILES.map((each) => [`/etc/gate/${each}`, each === 'same' ? 'open' : `open ${version}`]),
      ),
    },
  });
  const { offer, byHand } = managing('apt', image, [gate('1')]);
  const contents = () => FILES.map((each) => image().read(`/etc/gate/${each}`));
  const status = () => inside(image(), "dpkg-query --show --showformat='${Version} ${Conffiles}' gate");

  function install(edits: string): void {
    installDebian(image(), withRepack);
    offer();
    byHand('install gate');
    expect(inside(image(), `cd /etc/gate; echo admins >edited; echo admins >same; ${edits}`)).toBe('');
    offer([gate('2')]);
  }

  it('leaves edited and deleted conffiles so after a revert', async () => {
    install('rm -r gone; echo admins >../own; ln -sf ../own linked');
    const undeclare = await applies({ files: { '/etc/gate/declared': { content: 'admins' } } });
    const before = [status(), contents()];
    await adoptAndRevert();
    expect([status(), contents()]).toEqual(before);
    await undeclare();
    const revert = await adopt();
    expect(contents()).toEqual(['open 2', 'admins', 'admins', 'admins', 'open 2', undefined]);
    await revert();
    image().put('/etc/gate/edited', 'open 1');
    await adoptAndRevert();
    expect(contents()).toEqual(['open 1', 'open 1', 'admins', 'admins', 'open 1', undefined]);
  });

  it('keeps the edits with a package that an earlier release has saved', async () => {
    install('cd /srv; dpkg-repack gate >/dev/null 2>&1');
    const revert = await adopt();
    expect(inside(image(), `mv /srv/gate_1_all.deb ${SAVED}`)).toBe('');
    await revert();
    expect(status()).toMatch(/^1 /u);
    await adopt();
    expect(contents()).toEqual(['open 2', 'admins', 'open 2', 'admins', 'open 2', 'open 2']);
  });

  it('keeps the edits if a revert is interrupted', async () => {
    install('');
    const revert = await adopt();
    // This hook fails before the node's own one.
    image().put('/etc/apt/apt.conf.d/cut', 'DPkg::Post-Invoke { "false"; };\n');
    await revert();
    rmSync(image().at('/etc/apt/apt.conf.d/cut'));
    await adopt();
    expect(contents()).toEqual(['open 2', 'admins', 'open 2', 'admins', 'open 2', 'open 2']);
  });

  it('saves a package that waits for a trigger', async () => {
    install(
      String.raw`sed -i '/^Package: gate$/,/^$/s/^Status: .*/Status: install ok triggers-pending\nTriggers-Pending: x/' /var/lib/dpkg/status`,
    );
    await adoptAndRevert();
    expect(image().read('/opt/gate')).toBe('1');
  });
});
