/** A node as a machine of QEMU, with a disk and a TPM. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { command } from '../../scripts/lib/workspace.mjs';
import type { Machine } from './machine.ts';
import { BRIDGE, ip, NODES, type NodeName } from './network.ts';
import { eventually, isRunning, kill, PATIENCE_MS, startLogged } from './processes.ts';
import { buildDisk } from './vm-image.ts';

const KERNEL_PARAMETERS = [
  'root=/dev/vda ro console=ttyS0 quiet net.ifnames=0 security=selinux',
  // Without KVM, these make the boot faster. With random addresses, QEMU translates a program at each start.
  'norandmaps mitigations=off cryptomgr.notests init_on_alloc=0',
].join(' ');

export interface VmBoot {
  /** Starts from the disk as the last power cut has left it. */
  readonly keepDisk?: boolean;
  /** The day that the hardware clock shows, such as 1970-01-02. */
  readonly clock?: string;
}

/** Some hosts have /dev/kvm without hardware support, and it then runs only special kernels. */
export function accelerator(): readonly string[] {
  const hasKvm = existsSync('/dev/kvm') && /\b(?:vmx|svm)\b/u.test(readFileSync('/proc/cpuinfo', 'utf8'));
  return hasKvm ? ['-accel', 'kvm', '-cpu', 'host'] : ['-accel', 'tcg', '-cpu', 'qemu64,+rdrand'];
}

export class VirtualMachine implements Machine {
  readonly consoleLog: string;
  readonly bootPatienceMs = 5 * PATIENCE_MS;
  readonly #name: NodeName;
  readonly #directory: string;
  #qemu: ChildProcess | undefined;
  #tpm: ChildProcess | undefined;

  constructor(name: NodeName, directory: string) {
    this.#name = name;
    this.#directory = directory;
    this.consoleLog = join(directory, `${name}.log`);
  }

  async powerOn({ keepDisk = false, clock = 'utc' }: VmBoot = {}): Promise<void> {
    const [name, cwd] = [this.#name, join(this.#directory, 'vm')];
    if (!existsSync(cwd)) buildDisk(this.#directory);
    if (!keepDisk)
      command('qemu-img', 'create -q -f qcow2 -F raw -b image.raw disk.qcow2'.split(' '), { cwd });
    await this.#startTpm(cwd);
    ip(`tuntap add ${name} mode tap`);
    ip(`link set ${name} up master ${BRIDGE}`);
    const options = {
      '-m': '1024',
      '-display': 'none',
      '-serial': 'stdio',
      '-rtc': `base=${clock}`,
      '-kernel': 'kernel',
      '-initrd': 'initramfs',
      '-append': KERNEL_PARAMETERS,
      '-drive': 'file=disk.qcow2,if=virtio',
      '-nic': `tap,ifname=${name},script=no,downscript=no,model=virtio-net-pci,mac=${NODES[name].mac}`,
      '-chardev': 'socket,id=swtpm,path=tpm.socket',
      '-tpmdev': 'emulator,id=tpm,chardev=swtpm',
      '-device': 'tpm-tis,tpmdev=tpm',
    };
    const args = ['-nodefaults', ...accelerator(), ...Object.entries(options).flat()];
    this.#qemu = startLogged(this.consoleLog, 'qemu-system-x86_64', args, { cwd });
  }

  async powerOff(): Promise<void> {
    if (!isRunning(this.#qemu)) return;
    await kill(this.#qemu);
    await kill(this.#tpm);
    ip(`link delete ${this.#name}`);
  }

  /** The state of the TPM stays in the folder, as it would on a board. */
  async #startTpm(cwd: string): Promise<void> {
    const socket = join(cwd, 'tpm.socket');
    rmSync(socket, { force: true });
    const args = ['socket', '--tpm2', '--tpmstate', `dir=${cwd}`, '--ctrl', `type=unixio,path=${socket}`];
    this.#tpm = startLogged(join(cwd, 'tpm.log'), 'swtpm', args);
    await eventually(() => assert.ok(existsSync(socket), 'swtpm has not started'));
  }
}
