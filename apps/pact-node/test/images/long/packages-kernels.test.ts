/** Declared kernels, with real package managers and the real grub-editenv. A file stands for the running kernel, and a script for grubby. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { TestPackage } from '../../../../../tests/support/packages.ts';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { inside, installDebian } from '../debian.ts';
import { asFromEarlierRelease } from '../earlier-release.ts';
import { MANAGERS, managing, withZypperAndGrub } from '../managers.ts';

const { applies, commit, ends, image, name, pact } = declaring(15);
const release = (number: number) => `6.1.${String(number)}-hpc`;

/** The packages as Debian, RHEL and SLES divide them. The last one is declared. */
function packagesOf(manager: string, number: number): readonly TestPackage[] {
  const [version, uname] = [`6.1.${String(number)}-1`, release(number)];
  const [boot, tags] = [
    { [`/boot/vmlinuz-${uname}`]: '' },
    'Provides: installonlypkg(kernel), multiversion(kernel)',
  ];
  const rpm = (name: string, relation: string, files = {}) => ({
    name,
    version,
    tags: `${tags}\n${relation} = ${uname}`,
    files: { [`/opt/${name}`]: '', ...files },
  });
  if (manager === 'zypper') return [rpm('kernel-default', 'Provides: kernel-uname-r', boot)];
  if (manager === 'dnf')
    return [
      rpm('kernel-core', 'Provides: kernel-core-uname-r', boot),
      rpm('kernel', 'Requires: kernel-core-uname-r'),
    ];
  return [
    { name: `linux-image-${uname}`, version, files: boot },
    { name: 'linux-image-hpc', version, needs: `linux-image-${uname} = ${version}` },
  ];
}

/** As grub-mkconfig writes it. */
function menu(setting: string, ...numbers: readonly number[]): string {
  const entry = (indent: string, title: string, id: string, number = 0) =>
    `${indent}menuentry '${title}' --class os $menuentry_id_option 'gnulinux-${id}-1f2e' {\n${indent}\tlinux\t/boot/vmlinuz-${release(number)} ro\n${indent}}\n`;
  return `if [ "\${next_entry}" ] ; then\n   set default="\${next_entry}"\nelse\n   set default="${setting}"\nfi
${entry('', 'Linux', 'simple', numbers[0])}submenu 'Advanced options' $menuentry_id_option 'gnulinux-advanced-1f2e' {
${numbers.map((each) => entry('\t', `Linux ${release(each)}`, `${release(each)}-advanced`, each)).join('')}}\n`;
}

/** As on RHEL, the newest kernel is the default, unless another one was selected. */
const GRUBBY = `#!/bin/sh
case $1 in --set-default=*) echo "\${1#*=}" >/boot/default ;; *) ls "$(cat /boot/default)" 2>/dev/null || ls /boot/vmlinuz-* | tail -n 1 ;; esac 2>/dev/null`;

const kernels = () =>
  readdirSync(image().at('/boot'))
    .flatMap((file) => /^vmlinuz-6\.1\.(\d)/u.exec(file)?.[1] ?? [])
    .join();
const running = (number: number) => image().put('/proc/sys/kernel/osrelease', `${release(number)}\n`);

describe.each(MANAGERS)('%s', { timeout: 240_000 }, (manager) => {
  const { offer, byHand } = managing(
    manager,
    image,
    [1, 2, 3].flatMap((number) => packagesOf(manager, number)),
  );
  const kernel = packagesOf(manager, 1).at(-1)?.name ?? '';
  const declared = (number: number) => ({ packages: { [kernel]: `6.1.${String(number)}-1` } });
  const setMenu = (...numbers: readonly number[]) =>
    image().put('/boot/grub/grub.cfg', menu('${saved_entry}', ...numbers));
  const choice = () =>
    inside(image(), manager === 'dnf' ? 'grubby --default-kernel' : 'grub-editenv list 2>/dev/null');
  const needsReboot = async () =>
    expect(await ends('apply', 1)).toContain(`packages ${kernel} (needs reboot)`);
  const unset = () => pact('unset', 'packages', kernel, '--vcluster', name());

  beforeEach(async () => {
    installDebian(image(), withZypperAndGrub);
    inside(image(), 'rm -rf /etc/dnf /usr/bin/dnf /etc/zypp/systemCheck');
    if (manager !== 'apt') image().put('/var/lib/dpkg/status', '');
    if (manager === 'dnf') {
      rmSync(image().at('/etc/zypp'), { recursive: true });
      image().put('/usr/sbin/grubby', GRUBBY, 0o755);
    } else setMenu(1);
    if (manager === 'zypper') {
      image().put('/run/zypp.conf', '[main]\nmultiversion = provides:multiversion(kernel)\n');
      vi.stubEnv('ZYPP_CONF', image().at('/run/zypp.conf'));
    }
    offer();
    byHand(`install ${kernel}=6.1.1-1`);
    running(1);
    await pact('policy', 'set', name(), '--set', 'manage_packages=true');
  });

  it('needs a reboot for a new kernel, and one more for its undo, which removes it', async () => {
    await commit(declared(2));
    setMenu(2, 1);
    await needsReboot();
    running(2);
    await ends('apply', 0);
    if (manager !== 'apt') byHand(manager === 'dnf' ? 'upgrade' : 'update');
    expect(kernels()).toBe('1,2');

    await unset();
    await needsReboot();
    expect(choice()).toContain(release(1));
    expect(kernels()).toBe(manager === 'apt' ? '1' : '1,2');
    running(1);
    setMenu(1);
    expect(await ends('apply', 0)).toContain(`restored: packages ${kernel}`);
    expect([kernels(), choice()]).toEqual([
      '1',
      manager === 'dnf' ? `/boot/vmlinuz-${release(1)}` : 'saved_entry=',
    ]);
  });

  it('a boot without a disk only reports another kernel, because it can be an upgrade', async () => {
    const state = image().at('/etc/pact/state');
    await commit(declared(1));
    image().put(`/boot/vmlinuz-${release(2)}`, '');
    setMenu(2, 1);
    const before = choice();
    mkdirSync(state, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=700', 'tmpfs', state]);
    try {
      await ends('boot', 0);
      expect(await ends('apply', 0)).toContain(`the boot loader starts the kernel ${release(2)}`);
      expect(choice()).toBe(before);
    } finally {
      execFileSync('umount', [state]);
    }
  });

  it('an upgrade only reports another kernel, until a commit names the declared one', async () => {
    await applies(declared(1));
    asFromEarlierRelease(image(), /^kernel/u);
    image().put(`/boot/vmlinuz-${release(2)}`, '');
    setMenu(2, 1);
    running(2);
    const before = choice();
    await ends('apply', 0);
    await applies({ files: { '/etc/motd': { content: 'unrelated' } } });
    expect(await ends('diff', 1)).toContain(`starts the kernel ${release(2)}; unchanged by the upgrade`);
    expect(choice()).toBe(before);

    await commit(declared(1));
    await needsReboot();
    expect(choice()).toContain(release(1));
  });

  it('goes back to an earlier declaration, and boots it although a newer kernel is there', async () => {
    await applies(declared(1));
    const undo = await commit(declared(2));
    setMenu(2, 1);
    await needsReboot();
    await undo();
    expect(kernels()).toBe('1');

    image().put(`/boot/vmlinuz-${release(3)}`, '');
    rmSync(image().at('/boot/default'), { force: true });
    image().put('/boot/grub/grub.cfg', menu('0', 3, 1));
    expect(await ends('diff', 1)).toContain(`the boot loader starts the kernel ${release(3)}`);
    if (manager !== 'dnf') expect(await ends('apply', 1)).toContain('set GRUB_DEFAULT=saved');
    setMenu(3, 1);
    await ends('apply', 0);
    expect(choice()).toBe(
      manager === 'dnf'
        ? `/boot/vmlinuz-${release(1)}`
        : `saved_entry=gnulinux-advanced-1f2e>gnulinux-${release(1)}-advanced-1f2e`,
    );
  });

  it('an adopted kernel needs a reboot, and so does its revert', async () => {
    expect(await ends('updates', 1)).toContain('6.1.1-1 -> 6.1.3-1 (needs a reboot)');
    await pact('updates', 'adopt', '--vcluster', name(), '--now');
    expect(await ends('apply', 1)).toContain('updates (needs reboot)');
    expect(await ends('updates', 1)).toBe('needs a reboot: kernel\n');
    expect(kernels()).toBe('1,3');
    const boot = (number: number) => {
      rmSync(image().at('/run/pact-node/replaced.json'));
      running(number);
      return ends('apply', 0);
    };
    await boot(3);
    await pact('unset', 'files', '/etc/pact/updates', '--vcluster', name());
    expect(await ends('apply', 1)).toContain('updates (needs reboot)');
    expect(kernels()).toBe('1');
    await boot(1);
  });
});
