/** A node as a container of systemd-nspawn. Without a disk, its changes to the image are only in memory. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inNewCgroup } from './cgroups.ts';
import type { Machine } from './machine.ts';
import { BRIDGE, ip } from './network.ts';
import { isRunning, PATIENCE_MS, startLogged } from './processes.ts';

const OPTIONS = [
  ...['--quiet', '--register=no', '--keep-unit', '--settings=no', '--console=read-only'],
  // Nothing comes from this machine, and only the journal tells a node its name.
  ...['--hostname=localhost', '--resolv-conf=off', '--timezone=off', '--link-journal=no'],
  // A container can configure its own network, but not the clock, which it shares with this machine.
  ...['--capability=CAP_NET_ADMIN', '--drop-capability=CAP_SYS_TIME'],
];
/** Only the sysctls of the container's own network are writable. */
const ENVIRONMENT = {
  ...process.env,
  SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network',
};

/** The systemd of Debian 13 and later needs the second version of cgroups. */
const cgroupsFor = (root: string): NodeJS.ProcessEnv =>
  /^1[12]\./u.test(readFileSync(join(root, 'etc/debian_version'), 'utf8'))
    ? {}
    : { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' };

/** With --keep-unit, systemd-nspawn leaves the reboot of a container to its caller. */
const REBOOT_STATUS = 133;

export class Container implements Machine {
  readonly consoleLog: string;
  readonly bootPatienceMs = PATIENCE_MS;
  readonly #name: string;
  readonly #mac: string;
  readonly #directory: string;
  readonly #options: readonly string[];
  #nspawn: ChildProcess | undefined;
  #boots = 0;
  #firmwareMs = 0;
  #nextBoot: NodeJS.Timeout | undefined;
  #environment: NodeJS.ProcessEnv = ENVIRONMENT;

  /** At the first start, `directory` must have the folder `image`. `options` are for systemd-nspawn. */
  constructor(name: string, mac: string, directory: string, options: readonly string[] = []) {
    this.#options = options;
    this.#name = name;
    this.#mac = mac;
    this.#directory = directory;
    this.consoleLog = join(directory, `${name}.log`);
  }

  /** Turns off the seccomp filter of systemd-nspawn, which pretends that the kernel has no audit support. */
  withKernelAudit(): this {
    this.#environment = { ...ENVIRONMENT, SYSTEMD_SECCOMP: '0' };
    return this;
  }

  /** Keeps the container off for this long in each reboot, as the firmware of a server does. */
  withSlowReboot(firmwareMs: number): this {
    this.#firmwareMs = firmwareMs;
    return this;
  }

  /** The children of systemd-nspawn. Once the container boots, its systemd is the only one. */
  get processIds(): readonly number[] {
    if (!isRunning(this.#nspawn)) return [];
    const { pid } = this.#nspawn;
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/gu)?.map(Number) ?? [];
  }

  /** With `keepDisk`, the container starts from the folder `disk`, and keeps its changes there. */
  async powerOn({ keepDisk = false } = {}): Promise<void> {
    const name = this.#name;
    this.#boots += 1;
    ip(`netns add ${name}`);
    ip(`link add ${name} up master ${BRIDGE} type veth peer name eth0 address ${this.#mac} netns ${name}`);
    const root = join(this.#directory, keepDisk ? 'disk' : 'image');
    const args = [
      ...inNewCgroup(this.#directory, `${name}-${this.#boots}`),
      ...['systemd-nspawn', ...OPTIONS, `--machine=${name}`, `--network-namespace-path=/run/netns/${name}`],
      `--directory=${root}`,
      `--volatile=${keepDisk ? 'no' : 'overlay'}`,
      ...this.#options,
      '--boot',
    ];
    this.#nspawn = startLogged(this.consoleLog, 'sh', args, {
      env: { ...this.#environment, ...cgroupsFor(root) },
    });
    this.#nspawn.once('exit', (status) => {
      if (status !== REBOOT_STATUS) return;
      ip(`link delete ${name}`);
      ip(`netns delete ${name}`);
      const boot = (): void => void this.powerOn({ keepDisk });
      if (this.#firmwareMs === 0) boot();
      else this.#nextBoot = setTimeout(boot, this.#firmwareMs);
    });
  }

  async powerOff(): Promise<void> {
    clearTimeout(this.#nextBoot);
    if (!isRunning(this.#nspawn)) return;
    // Without its cable, the node cannot close its connections.
    ip(`link delete ${this.#name}`);
    for (const init of this.processIds) process.kill(init, 'SIGKILL');
    await once(this.#nspawn, 'exit');
    ip(`netns delete ${this.#name}`);
  }
}
