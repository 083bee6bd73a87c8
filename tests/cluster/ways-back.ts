/** Bad changes whose undo takes more than the old files. Each check leaves the cluster as it was. */
import assert from 'node:assert/strict';
import {
  assertCanaryReverted,
  assertOn,
  awaitBoot,
  awaitMembers,
  awaitOn,
  commitNow,
  reboot,
  rollOut,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { MEMBERS } from './members.ts';
import type { NodeName } from './network.ts';
import { eventually } from './processes.ts';

const oneShot = (lines: string): { readonly content: string } => ({
  content: `[Service]\nType=oneshot\nRemainAfterExit=yes\n${lines}\n[Install]\nWantedBy=multi-user.target\n`,
});

/** It lets SSH in, but not the answers of the members. */
const LOCKOUT = {
  files: {
    '/etc/nftables.conf': {
      content:
        'table ip strict { chain input { type filter hook input priority 0; tcp dport != 22 drop; }; }\n',
      restart: 'nftables',
    },
  },
  services: { nftables: 'enabled' },
};
const QUICK = "printf 'CONFIRM_SECONDS=3\\nFALLBACK_SECONDS=3\\n'";

export const WAYS_BACK: Checks = {
  async 'lockout: a node goes back by itself, and fails its rollout'(cluster) {
    await confirmQuickly(cluster, 'cpu001');
    await failRollout(cluster, 'cpu001', LOCKOUT);
    await assertOn(cluster, ['cpu001'], 'nft list ruleset && pact-node diff', '');
  },

  async 'lockout: a node also goes back after a plain commit, and reports that'(cluster) {
    await confirmQuickly(cluster, 'cpu001');
    await cluster.admin.run(commitNow('cpu001', LOCKOUT));
    await checkWentBack(cluster, 'cpu001');
  },

  async 'lockout: routes, rules and sysctls that units leave behind go too, and so does a drop-in of pact-node'(
    cluster,
  ) {
    const { admin } = cluster;
    const state = 'ip route; ip rule; nft list ruleset; sysctl net.ipv4.ip_local_reserved_ports';
    const before = await admin.on('cpu001', state);
    const files = {
      '/etc/cut.nft': { content: LOCKOUT.files['/etc/nftables.conf'].content },
      '/etc/systemd/system/cut.service': oneShot(
        'ExecStart=nft -f /etc/cut.nft\nExecStart=ip route add blackhole 10.0.3.0/29\nExecStart=ip rule add to 10.0.3.0/29 prohibit',
      ),
      '/etc/sysctl.d/ports.conf': {
        content: 'net.ipv4.ip_local_reserved_ports = 1024-65535\n',
        restart: 'systemd-sysctl',
      },
    };
    const own = {
      '/etc/systemd/system/pact-node.service.d/cut.conf': {
        content: '[Service]\nRestrictAddressFamilies=AF_UNIX AF_NETLINK\n',
        restart: 'pact-node',
      },
    };
    await confirmQuickly(cluster, 'cpu001');
    for (const values of [{ files, services: { cut: 'enabled' } }, { files: own }]) {
      assert.match(await failRollout(cluster, 'cpu001', values), /has cut the node off/u);
      await assertOn(cluster, ['cpu001'], `${state}; pact-node diff`, before);
    }
  },

  async 'undo: a file that a later mount covers returns on both file systems, in either order'(cluster) {
    const { admin } = cluster;
    const file = { files: { '/lower/f': { content: 'declared\n' } } };
    const mount = { mounts: { '/lower': { source: '/upper', type: 'none', options: 'bind' } } };
    const assertFiles = (text: string): Promise<void> =>
      assertOn(cluster, ['cpu002'], 'cat /upper/f /lower/f | xargs', text);
    await admin.on('cpu002', 'mkdir /upper /lower; echo upper >/upper/f; echo lower >/lower/f');
    for (const [first, between, second] of [
      [mount, 'upper declared', file],
      [file, 'upper upper', mount],
    ] as const) {
      for (const values of [file, mount]) await admin.run(commitNow('cpu002', values, '--wait'));
      await assertFiles('declared declared');
      await unset(cluster, 'cpu002', first);
      await assertFiles(between);
      await unset(cluster, 'cpu002', second);
      await assertFiles('upper lower');
    }
    await admin.run(commitNow('cpu002', { ...file, ...mount }, '--wait'));
    for (const values of [mount, file]) await unset(cluster, 'cpu002', values);
    await assertOn(
      cluster,
      ['cpu002'],
      'cat /etc/pact/state/manual/*-unmounted /lower/f | xargs',
      'upper lower',
    );
  },

  async 'undo: a unit that an administrator has stopped fails no rollout, and stays off'(cluster) {
    const { admin } = cluster;
    const values = { files: { '/etc/default/cron': { content: '# new\n', restart: 'cron' } } };
    await admin.on('cpu002', 'systemctl stop cron');
    await admin.run(rollOut('cpu002', values));
    await unset(cluster, 'cpu002', values);
    await assertOn(cluster, ['cpu002'], 'systemctl is-active cron; systemctl start cron', 'inactive');
  },

  async 'lockout: a node with a disk goes back after a reboot'(cluster) {
    const { admin, machines } = cluster;
    await admin.run('cp -a image disk && echo CONFIRM_SECONDS=600 >>disk/etc/pact/node.conf');
    await reboot(cluster, 'cpu003', { keepDisk: true });
    await admin.run(commitNow('cpu003', LOCKOUT));
    await eventually(() => admin.on('cpu003', 'nft list table ip strict'));
    await machines.cpu003.powerOff();
    await admin.run(`grep strict disk/etc/nftables.conf && ${QUICK} >>disk/etc/pact/node.conf`);
    await reboot(cluster, 'cpu003', { keepDisk: true });
    await checkWentBack(cluster, 'cpu003');
    await reboot(cluster, 'cpu003');
  },
};

/** This needs three members, because they answer the node again before they have elected a leader. */
export const OUTAGE: Checks = {
  async 'outage: if all members fail right after a commit, the node goes back, then forward, and stays there'(
    cluster,
  ) {
    const { admin, members } = cluster;
    const version = (content: string): object => ({
      files: {
        '/etc/noted': { content, restart: 'note' },
        '/etc/systemd/system/note.service': oneShot(
          "ExecStart=sh -c 'cat /etc/noted >>/run/noted; while [ -e /run/hold ]; do sleep 0.1; done'",
        ),
      },
      services: { note: 'enabled' },
    });
    const assertNoted = (text: string): Promise<void> =>
      assertOn(cluster, ['cpu001'], 'xargs </run/noted', text);
    await confirmQuickly(cluster, 'cpu001');
    await admin.run(commitNow('cpu001', version('old\n'), '--wait'));
    // The restart lasts until the members are off.
    await admin.on('cpu001', 'touch /run/hold');
    await admin.run(commitNow('cpu001', version('new\n')));
    await awaitOn(cluster, ['cpu001'], 'xargs </run/noted', 'old new');
    await Promise.all(MEMBERS.map((address) => members.powerOff(address)));
    await admin.on('cpu001', 'rm /run/hold');
    await awaitOn(cluster, ['cpu001'], 'xargs </run/noted', 'old new old new');
    for (const address of MEMBERS) members.start(address);
    await awaitMembers(cluster);
    await admin.run('pact-journal set files /etc/outage --content over --global --now --wait-timeout 3m');
    await assertNoted('old new old new');
    await unset(cluster, 'cpu001', version(''));
    await reboot(cluster, 'cpu001');
  },
};

/** Returns the status of the rollout as soon as the node has confirmed the undo. */
async function failRollout({ admin }: Cluster, node: NodeName, values: object): Promise<string> {
  await assert.rejects(admin.run(rollOut(node, values)), new RegExp(`${node}: failed`, 'u'));
  return eventually(async () => {
    const status = await admin.run('pact-journal rollout status');
    assertCanaryReverted(status);
    return status;
  });
}

/** This lasts until the next boot. */
async function confirmQuickly(cluster: Cluster, node: NodeName): Promise<void> {
  await cluster.admin.on(node, `${QUICK} >>/etc/pact/node.conf && systemctl restart pact-node`);
  await awaitBoot(cluster, [node]);
}

async function checkWentBack(cluster: Cluster, node: NodeName): Promise<void> {
  await eventually(async () =>
    assert.match(await cluster.admin.run(`pact-journal node status ${node} || :`), /has gone back/u),
  );
  await assertOn(cluster, [node], 'nft list ruleset; grep -c strict /etc/nftables.conf || :', '0');
  await unset(cluster, node, LOCKOUT);
}

/** Ends all of the values in one commit. */
async function unset(cluster: Cluster, node: NodeName, values: object): Promise<void> {
  const delta = Object.entries(values).map(
    ([kind, items]: [string, object]) =>
      [kind, Object.keys(items).map((key) => ({ action: 'Unset', key }))] as const,
  );
  await cluster.admin.run(commitNow(node, Object.fromEntries(delta), '--wait'));
  await assertOn(cluster, [node], 'pact-node diff', '');
}
