/** A change that takes a vital sign away fails, although the site has no check for it. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSecondsOf } from './cgroups.ts';
import {
  assertCanaryReverted,
  assertOn,
  awaitOn,
  commitNow,
  rollOut,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { eventually } from './processes.ts';
import { startJob } from './rollouts.ts';

const NODE = 'cpu001';
const KINDS = ['login', 'sudo', 'unit', 'port', 'mount', 'user', 'group', 'host', 'item'];
/** These blocks override what lets a probe in: its key for both users, and its certificate for ada. */
const OTHER_COMMANDS = `Match User root Address 10.0.0.0/8
AuthorizedKeysCommand /usr/bin/true
AuthorizedKeysCommandUser daemon
Match User ada
TrustedUserCAKeys /dev/null
`;

const roll = (values: object, flags = ''): string => rollOut(NODE, values, flags);
const line = (path: string, text: string, more = {}): object => ({
  files: { [path]: { lines: [text], ...more } },
});

async function addAdministrator({ admin }: Cluster): Promise<void> {
  const ssh_keys = [await admin.run('cat .ssh/id_ed25519.pub')];
  const files = { '/etc/sudoers.d/ada': { content: 'ada ALL=(ALL) NOPASSWD: ALL\n', mode: '0440' } };
  await admin.run(commitNow(NODE, { users: { ada: { uid: 2077, ssh_keys } }, files }, '--wait'));
}

async function assertUndone({ admin }: Cluster, values: object, sentence: RegExp): Promise<void> {
  const { succeeded, output } = await admin.try(roll(values));
  assert.ok(!succeeded, output);
  assert.match(output, sentence);
  assertCanaryReverted(output);
}

export const SIGNS: Checks = {
  async 'signs: a rollout that ends logins, sudo, lookups or a unit is undone'(cluster) {
    await addAdministrator(cluster);
    await assertUndone(
      cluster,
      line('/etc/pam.d/common-account', 'account required pam_acess.so'),
      /root could log in before this change, and now cannot: pam_acess\.so is missing; .* --accept-loss login:root/u,
    );
    await assertUndone(
      cluster,
      { files: { '/usr/bin/sudo': { mode: '0755' } } },
      /ada could use sudo .*setuid/u,
    );
    await assertUndone(
      cluster,
      line('/etc/nsswitch.conf', 'passwd: sss', { replaces: '^passwd:' }),
      /root could log in/u,
    );
    await assertUndone(
      cluster,
      { users: { hpcuser: { shell: '/bin/bsah' } } },
      /node has no shell \/bin\/bsah/u,
    );
    const content = '[Unit]\nConditionPathExists=/etc/crontap\n';
    const files = { '/etc/systemd/system/cron.service.d/if.conf': { content, restart: 'cron' } };
    await assertUndone(cluster, { files }, /cron\.service ran before this change.*condition/u);
    await assertOn(cluster, [NODE], 'systemctl is-active cron; pact-node diff', 'active');
    assert.equal(await cluster.admin.run(`ssh ada@${NODE} sudo id -un`), 'root');
  },

  async 'signs: limits of the unit of sshd, and keys from a command, count too'(cluster) {
    const { admin } = cluster;
    await addAdministrator(cluster);
    const limited = (setting: string): object => ({
      '/etc/systemd/system/ssh.service.d/limit.conf': { content: `[Service]\n${setting}\n`, restart: 'ssh' },
    });
    await assertUndone(
      cluster,
      { files: limited('ProtectSystem=strict\nNoNewPrivileges=yes') },
      /ada could use sudo .*no new privileges/u,
    );
    await assertUndone(
      cluster,
      { files: limited('InaccessiblePaths=/etc/ssh/pact-keys') },
      /ada could log in/u,
    );
    await assertUndone(
      cluster,
      { files: limited('NoExecPaths=/\nExecPaths=/usr/sbin/sshd /usr/lib /usr/lib64') },
      /lets no shell run/u,
    );
    await assertUndone(
      cluster,
      { files: limited('CapabilityBoundingSet=~CAP_CHOWN') },
      /ada could log in .*chown/u,
    );
    await assertUndone(cluster, { files: limited('InaccessiblePaths=/dev/pts') }, /could log in .*pty/iu);
    const path = '/etc/ssh/sshd_config.d/60-command.conf';
    const asking = (program: string): object => ({
      [path]: {
        content: `Match User ada,bea\nAuthorizedKeysCommand ${program} /etc/ssh/%u.pub\nAuthorizedKeysCommandUser daemon\n`,
        reload: 'ssh',
      },
    });
    const key = { '/etc/ssh/bea.pub': { content: `${await admin.run('cat .ssh/id_ed25519.pub')}\n` } };
    const rule = { '/etc/sudoers.d/bea': { content: 'bea ALL=(ALL) NOPASSWD: ALL\n', mode: '0440' } };
    const files = {
      ...asking('/usr/bin/cat'),
      '/etc/ssh/sshd_config.d/61-others.conf': { content: OTHER_COMMANDS },
      ...key,
      ...rule,
      ...limited('PrivateTmp=yes\nCapabilityBoundingSet=~CAP_SYS_BOOT'),
    };
    await admin.run(roll({ users: { bea: { uid: 2078 } }, files }));
    await assertUndone(cluster, { files: asking('/usr/bin/cta') }, /bea could log in .*cta/u);
    assert.equal(await admin.run(`ssh bea@${NODE} sudo id -un`), 'root');
    await admin.run(`pact-journal unset users bea --node ${NODE} --now --wait`);
    await admin.run(`pact-journal unset files ${Object.keys(files).join(' ')} --node ${NODE} --now --wait`);
  },

  async 'signs: logins are checked on a kernel with audit, and a probe that fails before a change is reported'(
    cluster,
  ) {
    const { admin } = cluster;
    await assertOn(cluster, [NODE], 'grep ^Seccomp: /proc/1/status | cut -f2', '0');
    // With a limit in its unit, the probe also opens a terminal, for which Debian's sshd writes an audit record.
    const path = '/etc/systemd/system/ssh.service.d/private.conf';
    await admin.run(
      commitNow(
        NODE,
        { files: { [path]: { content: '[Service]\nPrivateTmp=yes\n', restart: 'ssh' } } },
        '--wait',
      ),
    );
    assert.match(await admin.on(NODE, 'pact-node signs'), /^login:root$/mu);

    await admin.on(
      NODE,
      "printf '#!/bin/sh\\necho broken client; exit 1\\n' >/usr/local/bin/ssh; chmod +x /usr/local/bin/ssh",
    );
    const warning = /login:root is not checked: the test login fails: broken client/u;
    assert.match(await admin.on(NODE, 'pact-node signs 2>&1'), warning);
    assert.match(await admin.on(NODE, 'pact-node check || :'), warning);
    const output = await admin.run(roll({ files: { '/etc/unchecked': { content: '' } } }));
    assert.match(output.slice(output.indexOf(': complete')), warning);
    await admin.on(NODE, 'rm /usr/local/bin/ssh');
    await admin.run(`pact-journal unset files /etc/unchecked ${path} --node ${NODE} --now --wait`);
  },

  async 'signs: a loss after a commit shows until it is accepted, and a probe leaves no trace'(cluster) {
    const { admin } = cluster;
    await addAdministrator(cluster);
    await admin.on(NODE, 'journalctl -qn0 --cursor-file=/run/cursor');
    const closed = { files: { '/etc/nologin': { content: 'closed\n' } } };
    await assert.rejects(
      admin.run(commitNow(NODE, closed, '--wait')),
      /login:ada: failed: ada could log in/u,
    );
    await eventually(async () =>
      assert.match(await admin.run('pact-journal node list'), /ada can no longer log in/u),
    );
    assert.doesNotMatch(
      await admin.on(NODE, 'journalctl --cursor-file=/run/cursor'),
      /(?:sshd|sudo).*\bada\b/u,
    );
    await admin.run(`pact-journal unset files /etc/nologin --node ${NODE} --now --wait-timeout 1m`);
    await admin.run(roll(closed, '--accept-loss login --accept-loss observer:login'));
    const withdrawn = await admin.run(`pact-journal unset users ada --node ${NODE} --now --wait`);
    assert.match(withdrawn, /applied on 1 of 1/u);
    await admin.run(`pact-journal unset files /etc/nologin /etc/sudoers.d/ada --node ${NODE} --now --wait`);
  },

  async 'signs: the failure of a unit that only a timer wants fails no rollout'(cluster) {
    const { admin } = cluster;
    const units = {
      'tick.timer':
        '[Timer]\nUnit=tick.target\nOnActiveSec=0\nAccuracySec=1ms\n[Install]\nWantedBy=timers.target\n',
      'tick.target': '[Unit]\nWants=tick.service\n',
      'tick.service': '[Unit]\nWants=work.service\n[Service]\nExecStart=true\n',
      'work.service': '[Service]\nExecStart=sh -c "until [ -e /etc/end ]; do sleep 0.2; done; exit 1"\n',
    };
    const files = Object.fromEntries(
      Object.entries(units).map(([name, content]) => [`/etc/systemd/system/${name}`, { content }]),
    );
    await admin.run(commitNow(NODE, { files, services: { 'tick.timer': 'enabled' } }, '--wait'));
    await awaitOn(cluster, [NODE], 'systemctl is-active work', 'active');
    await admin.run(roll({ files: { '/etc/end': { content: '' } } }));
    await assertOn(cluster, [NODE], 'systemctl is-failed work', 'failed');
    await admin.run(`pact-journal unset services tick.timer --node ${NODE} --now --wait`);
    await admin.run(
      `pact-journal unset files /etc/end ${Object.keys(files).join(' ')} --node ${NODE} --now --wait`,
    );
  },

  async 'signs: a unit starts as soon as its condition holds'(cluster) {
    const content =
      '[Unit]\nConditionPathExists=/etc/late\n[Service]\nExecStart=sleep inf\n[Install]\nWantedBy=multi-user.target\n';
    const files = { '/etc/systemd/system/late.service': { content } };
    await cluster.admin.run(commitNow(NODE, { files, services: { late: 'enabled' } }, '--wait'));
    await cluster.admin.run(commitNow(NODE, { files: { '/etc/late': { content: '' } } }, '--wait'));
    await assertOn(cluster, [NODE], 'systemctl is-active late', 'active');
    await cluster.admin.run(`pact-journal unset services late --node ${NODE} --now --wait`);
    await cluster.admin.run(
      `pact-journal unset files /etc/late /etc/systemd/system/late.service --node ${NODE} --now --wait`,
    );
  },

  async 'signs: a remount passes its rollout, although a user changes a declared directory and shell'(
    cluster,
  ) {
    const { admin } = cluster;
    const mounts = (options: string): object => ({ '/data': { source: 'tmpfs', type: 'tmpfs', options } });
    const files = { '/srv/bob': { directory: true, owner: 'bob:bob', mode: '0700' } };
    await admin.run(
      commitNow(NODE, { users: { bob: { uid: 2079 } }, files, mounts: mounts('size=1m') }, '--wait'),
    );
    const asUser = 'runuser -u bob chmod 750 /srv/bob; chsh -s /bin/sh bob';
    const awaitHealthyTime = `timeout 120 sh -c 'until grep -q \\"ends\\" /etc/pact/state/signs.json; do sleep 0.2; done'`;
    await Promise.all([
      admin.on(NODE, `${awaitHealthyTime}; ${asUser}`),
      admin.run(roll({ mounts: mounts('ro,size=2m') }, '--healthy-for 6s')),
    ]);
    assert.match(await admin.on(NODE, 'findmnt -no OPTIONS /data'), /^ro,.*size=2048k/u);
    const differences = await admin.on(NODE, 'pact-node diff || :');
    assert.match(differences, /files \/srv\/bob \(changed on the node\)/u);
    assert.match(differences, /bob has the shell "\/bin\/sh"\)/u);
  },
};

/** This check needs its own cluster, because `--prune` would also revert what other checks have declared. */
export const RETIREMENT: Checks = {
  async 'signs: a rollout can retire a running node'(cluster) {
    const { admin } = cluster;
    await admin.run(String.raw`sed -i 's/001-003/002-003/; s/\[1-3\]/[2-3]/' site/site.toml`);
    const job = await startJob(cluster, NODE);
    // An earlier check can have changed the node's interface with a reboot, which its removal does not need.
    await admin.run('pact-journal apply site --prune --no-inherit');
    await awaitOn(cluster, ['ctl1'], 'sinfo -h -t drng -o %N', NODE);
    assert.match(await admin.run('pact-journal rollout status'), /ctl1: pending/u);
    await assertOn(cluster, ['ctl1'], `squeue -h -j ${job} -o %T && scancel ${job}`, 'RUNNING');
    await admin.run('pact-journal apply site --prune --no-inherit --wait');
    await assertOn(cluster, ['ctl1', NODE], `cat /etc/hosts 2>/dev/null | grep -c ${NODE} || :`, '0');
  },
};

const ROUNDS = 3;
const WAITING_MS = 30_000;

/** Counts all processes of the node, also systemd and sshd. The rounds alternate with a policy that turns all signs off. */
export const SIGNS_COST: Checks = {
  async 'the cost of the vital signs'(cluster) {
    const { admin } = cluster;
    await addAdministrator(cluster);
    const cost = async (work: () => Promise<unknown>): Promise<number> => {
      const before = cpuSecondsOf(admin.directory, NODE);
      await work();
      await sleep(2_000);
      return cpuSecondsOf(admin.directory, NODE) - before;
    };
    const samples = new Map<string, readonly number[]>();
    for (let round = 0; round < 2 * ROUNDS; round += 1) {
      const isOn = round % 2 === 0;
      await admin.run(
        `pact-journal policy set compute --set 'ignored_signs=${JSON.stringify(isOn ? [] : KINDS)}'`,
      );
      await sleep(3_000);
      const motd = (name: string): object => ({
        files: { '/etc/motd': { content: `${name} ${String(round)}\n` } },
      });
      const costs = {
        'a commit': await cost(() => admin.run(commitNow(NODE, motd('commit'), '--wait'))),
        'a rollout': await cost(() => admin.run(roll(motd('rollout'), '--healthy-for 5s'))),
        ...(round < 2 && { '30 s of waiting': await cost(() => sleep(WAITING_MS)) }),
      };
      for (const [name, seconds] of Object.entries(costs))
        samples.set(name + String(isOn), [...(samples.get(name + String(isOn)) ?? []), seconds]);
    }
    for (const name of ['a commit', 'a rollout', '30 s of waiting']) {
      const [off = 0, on = 0] = [false, true].map((isOn) => {
        const sorted = samples.get(name + String(isOn))?.toSorted((a, b) => a - b) ?? [];
        return sorted[Math.floor(sorted.length / 2)];
      });
      console.log(`${name}: ${off.toFixed(2)} s of CPU without the signs, and ${on.toFixed(2)} s with them`);
    }
  },
};
