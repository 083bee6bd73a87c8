/** What only a node with a running systemd can show. These checks are about plain commits, whose failures stay until a repair. */
import assert from 'node:assert/strict';
import { quoted } from '../../scripts/lib/workspace.mjs';
import { assertOn, awaitMembers, COMPUTE_NODES, type Checks } from './cluster.ts';
import { NODE_NAMES, NODES, PREFIX_LENGTH } from './network.ts';
import { eventually } from './processes.ts';

const START_TIME = 'systemctl show --value --property=InactiveExitTimestampMonotonic';

export const RUNNING_NODES: Checks = {
  async 'each node has its declared address instead of a lease, and differs in nothing'({ admin }) {
    for (const node of NODE_NAMES) {
      const addresses = await admin.on(
        node,
        'pact-node diff && ip -4 -oneline address show dev eth0 permanent',
      );
      assert.ok(addresses.includes(` ${NODES[node].address}/${PREFIX_LENGTH} `), `${node} has: ${addresses}`);
    }
  },

  async 'the image enables both Slurm daemons, and each node has started only the declared one'(cluster) {
    await assertOn(cluster, ['ctl1'], `${START_TIME} slurmd`, '0');
    await assertOn(cluster, COMPUTE_NODES, `${START_TIME} slurmctld`, '0');
  },

  async 'a changed MTU is reported as "needs reboot", and the interface stays as it is'(cluster) {
    const { admin } = cluster;
    const { output } = await admin.try(
      'pact-journal set network eth0 mtu=1400 --vcluster compute --now --wait',
    );
    assert.match(output, /cpu\[001-003\].*needs reboot/u);
    await assertOn(cluster, COMPUTE_NODES, 'cat /sys/class/net/eth0/mtu', '1500');
    await admin.run('pact-journal unset network eth0 --vcluster compute --now');
    await eventually(() => assertOn(cluster, COMPUTE_NODES, 'pact-node diff', ''));
  },

  async 'a unit that fails some seconds after its restart is reported, until a commit repairs it'({ admin }) {
    const set = (path: string, text: string, flags = ''): Promise<string> =>
      admin.run(`pact-journal set files ${path} --content ${quoted(text)} --node cpu002 --now ${flags}`);
    const unit = (restart: string): string =>
      `[Service]\nExecStart=/bin/sh /etc/late.sh\nRestart=${restart}\n`;
    const shown = (): Promise<string> => admin.run('pact-journal node show cpu002');
    await set('/etc/late.sh', 'exec sleep infinity', '--restart late.service');
    await set('/etc/systemd/system/late.service', unit('no'), '--wait');
    await admin.on('cpu002', 'systemctl start late');
    for (const restart of ['no', 'always']) {
      await set('/etc/systemd/system/late.service', unit(restart));
      await set('/etc/late.sh', 'sleep 3; exit 1', '--restart late.service');
      await eventually(async () => assert.match(await shown(), /services late\.service/u));
      await set('/etc/late.sh', 'exec sleep infinity', '--restart late.service --wait');
      assert.doesNotMatch(await shown(), /services late\.service/u);
    }
  },

  async 'a commit that restarts pact-node itself restarts each unit once'({ admin }) {
    const starts = async (): Promise<number[]> => {
      const count = 'journalctl --output=cat --unit=$unit | grep -c ^Started';
      return (await admin.on('cpu001', `for unit in pact-node cron; do ${count}; done`))
        .split('\n')
        .map(Number);
    };
    const expected = (await starts()).map((count) => count + 1);
    await admin.run(
      'pact-journal set files /etc/own --content x --restart pact-node,cron --node cpu001 --now --wait',
    );
    await eventually(async () => assert.deepEqual(await starts(), expected));
    await admin.run('pact-journal set files /etc/next --content x --node cpu001 --now --wait');
    assert.deepEqual(await starts(), expected);
  },

  async 'a failed reload is reported until one succeeds, and a failed unit until it is off'(cluster) {
    const { admin } = cluster;
    const set = (words: string): string => `pact-journal set ${words} --node cpu003 --now --wait`;
    const unit = '[Service]\nExecStart=/bin/sh /etc/picky.sh\nExecReload=/bin/grep -q sleep /etc/picky.sh\n';
    const script = (text: string, verb: string): string =>
      set(`files /etc/picky.sh --content ${quoted(text)} --${verb} picky`);
    await admin.run(set(`files /etc/systemd/system/picky.service --content ${quoted(unit)}`));
    await admin.run(script('exec sleep infinity', 'reload'));
    await admin.run(set('services picky enabled'));
    assert.match((await admin.try(script('exit 1', 'reload'))).output, /picky\.service: failed: .* reload/u);
    assert.match(await admin.on('cpu003', 'pact-node diff || :'), /did not reload/u);
    await admin.run(script('exec sleep 1d', 'reload'));
    await assertOn(cluster, ['cpu003'], 'pact-node diff', '');
    await admin.run(set('services picky masked'));
    await assertOn(
      cluster,
      ['cpu003'],
      'systemctl is-enabled picky; systemctl is-active picky || :',
      'masked\ninactive',
    );
    await admin.run(script('exit 1', 'reload'));
    assert.match((await admin.try(set('services picky enabled'))).output, /does not run/u);
    await admin.run(set('services picky disabled'));
    await assertOn(cluster, ['cpu003'], 'pact-node diff && systemctl is-active picky || :', 'inactive');
  },

  async 'a node with a read-only /etc reports a commit as failed, and applies it when it can write'(cluster) {
    const { admin } = cluster;
    await admin.on('cpu002', 'mount --bind -o ro /etc /etc');
    const { output } = await admin.try(
      'pact-journal set files /etc/issue --content late --node cpu002 --now --wait',
    );
    assert.match(output, /^applied on 0 of 1\n +cpu002: files \/etc\/issue: failed: cannot write/mu);
    await admin.on('cpu002', 'umount --lazy /etc');
    await eventually(() => assertOn(cluster, ['cpu002'], 'cat /etc/issue && pact-node diff', 'late'));
  },

  async 'in the mode warn, a manual change stays, and is logged as a warning'(cluster) {
    const { admin } = cluster;
    const warnings = 'journalctl --unit=pact-node --priority=warning --output=cat | grep ^differs || :';
    await admin.run('pact-journal set files /etc/issue --content late --node cpu002 --now --wait');
    await admin.on('cpu002', 'echo manual >/etc/issue');
    await admin.run('pact-journal set files /etc/issue.net --content x --node cpu002 --now --wait');
    await assertOn(cluster, ['cpu002'], warnings, '');
    await admin.run('pact-journal policy set compute --set enforcement_mode=warn');
    await eventually(() =>
      assertOn(cluster, ['cpu002'], warnings, 'differs: files /etc/issue (changed on the node)'),
    );
    await assertOn(cluster, ['cpu002'], 'cat /etc/issue', 'manual');
    await admin.run('pact-journal policy set compute --set enforcement_mode=observe');
  },

  async 'an upgrade of the package restarts the watcher, and keeps the settings'({ admin }) {
    const watcher = 'systemctl is-active --quiet pact-node && systemctl show --property=MainPID pact-node';
    const before = await admin.on('cpu003', watcher);
    await admin.run("ssh root@cpu003 'cat >new.deb && dpkg --install new.deb' <pact-node_*.deb");
    assert.notEqual(await admin.on('cpu003', watcher), before);
    assert.equal(
      await admin.on('cpu003', 'cat /etc/pact/node.conf'),
      await admin.run('cat image/etc/pact/node.conf'),
    );
  },
};

export const MEMBER_LOSS: Checks = {
  async 'a commit reaches the nodes after their member is killed'(cluster) {
    const { admin, members } = cluster;
    const member = await eventually(async () => {
      const connections = await admin.on('cpu002', 'ss -Htn state established dport = 9443');
      return /([\d.]+):9443/u.exec(connections)?.[1] ?? assert.fail('cpu002 waits at no member');
    });
    await members.crash(member);
    await admin.run('pact-journal set files /etc/motd --content "one member is down" --global --now --wait');
    await assertOn(cluster, NODE_NAMES, 'cat /etc/motd', 'one member is down');
    members.start(member);
    await awaitMembers(cluster);
  },
};
