/** `pnpm test:long takeover --vm`: GRUB boots a declared kernel in a virtual machine, and the former one after the undo. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { BRIDGE, ip, startNetwork } from '../cluster/network.ts';
import { eventually, PATIENCE_MS, startLogged } from '../cluster/processes.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { accelerator } from '../cluster/vm.ts';
import { Member, writeCertificates } from '../undo/member.ts';
import { buildKernelDisk } from './kernel-image.ts';

const MAC = '52:54:00:00:01:01';
const SSH =
  '-F none -i key -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@10.0.1.1';
const QEMU = `-nodefaults -m 1024 -display none -serial stdio -kernel grub -drive file=disk,format=raw,if=none,id=disk,cache=unsafe
  -device nvme,drive=disk,serial=1 -nic tap,ifname=n1,script=no,downscript=no,model=virtio-net-pci,mac=${MAC}`;

const ssh = async (script: string): Promise<string> =>
  (await promisify(execFile)('ssh', [...SSH.split(' '), script])).stdout.trim();

async function check(member: Member): Promise<void> {
  const commit = (values: object, ...flags: readonly string[]): Promise<string> =>
    member.command(['commit', '-f', '-', '--vcluster=site', ...flags], JSON.stringify(values));
  await eventually(() => member.command(['policy', 'set', 'site', '--set=manage_packages=true']));
  await member.command(['node', 'assign', 'n1', 'site']);
  await member.command(['node', 'register', 'n1', `--mac=${MAC}`]);
  startLogged('console.log', 'qemu-system-x86_64', [...accelerator(), ...QEMU.split(/\s+/u)]);
  const former = await eventually(() => ssh('uname -r'), 3 * PATIENCE_MS);
  await ssh('update-grub');
  const [, name = '', release, version] =
    /^Package: (linux-image-(.*))$[^]*^Version: (.*)$/mu.exec(
      readFileSync('image/repository/Packages', 'utf8'),
    ) ?? [];
  const hook = (script: string): object => ({ content: `#!/bin/sh\n${script}\n`, mode: '0755' });
  const health = hook(`uname -r | tee -a /srv/kernels | grep ${former}`);
  await commit({ files: { '/etc/pact/hooks/idle': hook(':'), '/etc/pact/hooks/health': health } });
  await eventually(async () => assert.equal((await member.progress()).state, 'applied'), 3 * PATIENCE_MS);

  const flags = [
    '--rollout=1',
    '--reboot',
    '--healthy-for=2s',
    '--silent-after=5m',
    '--wait',
    '--wait-timeout=30m',
  ];
  const output = await commit({ packages: { [name]: version } }, ...flags).catch(String);
  const rollout = /rollout-\d+/u.exec(output)?.[0] ?? '';
  assert.match(output, /the hook health/u);
  await eventually(
    async () =>
      assert.match(await member.command(['rollout', 'status', rollout]).catch(String), /reverted on 1 of 1/u),
    5 * PATIENCE_MS,
  );
  assert.ok(
    (await ssh('cat /srv/kernels')).split('\n').includes(release ?? ''),
    'the declared kernel has not run',
  );
  assert.equal(
    await ssh('uname -r; ls /boot/vmlinuz-*; pact-node diff'),
    `${former}\n/boot/vmlinuz-${former}`,
  );
  console.log(
    `ok    the kernel ${String(release)} has booted, and ${former} after the undo\n1 passed, 0 failed`,
  );
}

process.chdir(enterSandbox().directory);
startNetwork();
ip('tuntap add n1 mode tap');
ip(`link set n1 up master ${BRIDGE}`);
writeCertificates([1]);
buildKernelDisk();
const member = new Member(1);
await member.start();
await check(member).catch(async (error: unknown) => {
  const log = await ssh('journalctl --identifier=pact-node --lines=60').catch(() =>
    readFileSync('console.log', 'utf8'),
  );
  console.log(`${log}\nFAIL  ${String(error)}\n0 passed, 1 failed`);
  process.exit(1);
});
process.exit(0);
