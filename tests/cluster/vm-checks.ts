/** What only a real boot with dracut, NetworkManager and SELinux can show. These checks follow the power cut. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { assertOn, awaitBoot, awaitMembers, commitNow, type Checks, type Cluster } from './cluster.ts';
import { MEMBERS } from './members.ts';
import { NODES, PREFIX_LENGTH } from './network.ts';
import { eventually } from './processes.ts';
import { VirtualMachine } from './vm.ts';

export const VM_NODE = 'cpu002';
/** DHCP offers the virtual machine another address than its declared one. */
export const VM_LEASE = { [VM_NODE]: '10.0.2.200' };

const NETWORK = `nmcli -g GENERAL.CONNECTION device show eth0; cat /sys/class/net/eth0/mtu
  ip -4 -oneline address show dev eth0 | grep -o 'inet [^ ]*'`;
const declaredNetwork = (mtu: number): string =>
  `pact-eth0\n${mtu}\ninet ${NODES[VM_NODE].address}/${PREFIX_LENGTH}`;

/** Every path must have a label, and the declared and generated ones the right one. */
async function assertSelinux(cluster: Cluster): Promise<void> {
  const declared: readonly string[] =
    (await cluster.admin.run(`pact-journal boot ${VM_NODE}`)).match(/(?<=^ +)\/[\w./-]+/gmu) ?? [];
  assert.ok(declared.includes('/etc/munge/munge.key'));
  const script = `getenforce; find /etc /root /var -xdev -context '*:unlabeled_t:*'
    { ls -d /etc/hostname ${declared.join(' ')} 2>/dev/null; find /etc -name '*pact*'; } | xargs matchpathcon -V | grep -v 'verified.$' || :`;
  await assertOn(cluster, [VM_NODE], script, 'Enforcing');
}

function vmOf({ machines }: Cluster): VirtualMachine {
  const vm = machines[VM_NODE];
  return vm instanceof VirtualMachine ? vm : assert.fail(`${VM_NODE} is not a virtual machine`);
}

const onConsole = (vm: VirtualMachine, pattern: RegExp): void =>
  assert.match(readFileSync(vm.consoleLog, 'utf8'), pattern);

export const VM_CHECKS: Checks = {
  async 'a module, a udev rule and a user take effect, and end'(cluster) {
    const files = {
      '/etc/modules-load.d/site.conf': { content: 'dummy\n' },
      '/etc/udev/rules.d/90-site.rules': { content: 'KERNEL=="null", SYMLINK+="site-null"\n' },
    };
    const effects = 'ls -d /dev/site-null /sys/module/dummy 2>/dev/null; id -u guest 2>/dev/null; :';
    const wait = '--wait --wait-timeout 5m';
    const output = await cluster.admin.run(
      commitNow(VM_NODE, { files, users: { guest: { uid: 4001 } } }, wait),
    );
    await assertOn(cluster, [VM_NODE], effects, '/dev/site-null\n/sys/module/dummy\n4001');
    await cluster.admin.run(
      `pact-journal rollback --change ${String(/committed (\d+)/u.exec(output)?.[1])} --now ${wait}`,
    );
    await assertOn(cluster, [VM_NODE], effects, '');
  },

  async 'the virtual machine enforces SELinux, and has the right labels and only its declared address'(
    cluster,
  ) {
    await assertSelinux(cluster);
    await assertOn(cluster, [VM_NODE], NETWORK, declaredNetwork(1500));
    assert.match(await cluster.admin.run('pact-journal op list'), /cpu002.*enrolled.*TPM key/u);
  },

  async 'it boots with its clock in 1970, a new MTU, and a file that cannot be written'(cluster) {
    const { admin } = cluster;
    const vm = vmOf(cluster);
    await vm.powerOff();
    await admin.run(`pact-journal set network eth0 mtu=1400 --node ${VM_NODE} --now
        pact-journal set files /etc/default --content x --node ${VM_NODE} --now
        pact-journal set files ~root/.ssh/authorized_keys --from .ssh/id_ed25519.pub --mode 0600 --node ${VM_NODE} --now`);
    await vm.powerOn({ clock: '1970-01-02' });
    await awaitBoot(cluster, [VM_NODE]);
    onConsole(vm, /the clock is in the past[^]*enrolled as cpu002/u);
    await assertSelinux(cluster);
    await assertOn(cluster, [VM_NODE], NETWORK, declaredNetwork(1400));
    const skipped = 'differs: files /etc/default (the path is a directory)';
    await assertOn(cluster, [VM_NODE], 'pact-node diff || :', skipped);
    assert.match(await admin.run(`pact-journal node show ${VM_NODE}`), /files \/etc\/default/u);
    await admin.run(`pact-journal unset files /etc/default --node ${VM_NODE} --now`);
    await eventually(() => admin.on(VM_NODE, 'pact-node diff && sync'));
  },

  async 'without the journal, it boots with the last good configuration, and follows again later'(cluster) {
    const { admin, members } = cluster;
    const vm = vmOf(cluster);
    await vm.powerOff();
    for (const address of MEMBERS) await members.crash(address);
    await vm.powerOn({ keepDisk: true });
    await eventually(() => admin.on(VM_NODE, 'systemctl is-active munge'), vm.bootPatienceMs);
    onConsole(vm, /waiting for the journal[^]*using the last good configuration/u);
    await assertOn(cluster, [VM_NODE], NETWORK, declaredNetwork(1400));
    for (const address of MEMBERS) members.start(address);
    await awaitMembers(cluster);
    await admin.run(`pact-journal set files /etc/motd --content back --node ${VM_NODE} --now`);
    await eventually(() => assertOn(cluster, [VM_NODE], 'cat /etc/motd', 'back'));
    await eventually(() =>
      admin.run(`pact-journal log --node ${VM_NODE} --json | grep 'booted without the journal'`),
    );
    await assertSelinux(cluster);
  },

  async 'it waits for a DHCP server that answers only after NetworkManager has given up'(cluster) {
    const vm = vmOf(cluster);
    await vm.powerOff();
    cluster.dhcp.kill('SIGSTOP');
    await vm.powerOn();
    await eventually(() => onConsole(vm, /waiting for the network/u), vm.bootPatienceMs);
    cluster.dhcp.kill('SIGCONT');
    await awaitBoot(cluster, [VM_NODE]);
    onConsole(vm, /dracut.*enrolled as cpu002/u);
    await assertOn(cluster, [VM_NODE], NETWORK, declaredNetwork(1400));
  },
};
