/** A node without a disk, as a container of systemd-nspawn. Its changes to the image are only in memory. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inNewCgroup } from './cgroups.ts';
import type { MachineKind } from './machine.ts';
import { BRIDGE, ip, NODES } from './network.ts';
import { isRunning, PATIENCE_MS, startLogged } from './processes.ts';

const OPTIONS = [
  ...[
    '--quiet',
    '--register=no',
    '--keep-unit',
    '--settings=no',
    '--console=read-only',
    '--volatile=overlay',
  ],
  // Nothing comes from this machine, and only the journal tells a node its name.
  ...['--hostname=localhost', '--resolv-conf=off', '--timezone=off', '--link-journal=no'],
  // A container can configure its own network, but not the clock, which it shares with this machine.
  ...['--capability=CAP_NET_ADMIN', '--drop-capability=CAP_SYS_TIME'],
];
/** Only the sysctls of the container's own network are writable. */
const ENVIRONMENT = { ...process.env, SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network' };

export const container: MachineKind = (name, directory) => {
  const consoleLog = join(directory, `${name}.log`);
  let nspawn: ChildProcess | undefined;
  let boots = 0;
  return {
    consoleLog,
    bootPatienceMs: PATIENCE_MS,

    async powerOn() {
      boots += 1;
      ip(`netns add ${name}`);
      ip(
        `link add ${name} up master ${BRIDGE} type veth peer name eth0 address ${NODES[name].mac} netns ${name}`,
      );
      const own = [
        `--machine=${name}`,
        `--directory=${directory}/image`,
        `--network-namespace-path=/run/netns/${name}`,
      ];
      const args = [
        ...inNewCgroup(directory, `${name}-${boots}`),
        'systemd-nspawn',
        ...OPTIONS,
        ...own,
        '--boot',
      ];
      nspawn = startLogged(consoleLog, 'sh', args, { env: ENVIRONMENT });
    },

    async powerOff() {
      if (!isRunning(nspawn)) return;
      // Without its cable, the node cannot close its connections.
      ip(`link delete ${name}`);
      const children = readFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`, 'utf8');
      for (const init of children.match(/\d+/gu) ?? []) process.kill(Number(init), 'SIGKILL');
      await once(nspawn, 'exit');
      ip(`netns delete ${name}`);
    },
  };
};
