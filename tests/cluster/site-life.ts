/** Accounts, packages, checks and commands on running nodes. */
import assert from 'node:assert/strict';
import { createReadStream, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { buildAptRepository } from '../support/packages.ts';
import { quoted, root } from '../../scripts/lib/workspace.mjs';
import {
  assertOn,
  commitNow,
  COMPUTE_NODES,
  PATIENT,
  reboot,
  rollOut,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { ADMIN_ADDRESS } from './network.ts';

const agent = (version: string, program: string) => ({
  name: 'site-agent',
  version,
  files: {
    '/lib/systemd/system/site-agent.service': `[Unit]\nAfter=munge.service\n[Service]\nExecStart=${program}\n[Install]\nWantedBy=multi-user.target\n`,
    '/DEBIAN/postinst':
      '#!/bin/sh -e\nsystemctl daemon-reload\nsystemctl enable site-agent\nsystemctl restart site-agent || :\n',
    '/DEBIAN/prerm': '#!/bin/sh -e\n[ "$1" != remove ] || systemctl disable --now site-agent\n',
  },
});
const PACKAGES = [
  agent('1', '/bin/sleep infinity'),
  agent('2', '/bin/false'),
  { name: 'site-tools', version: '1' },
  { name: 'site-libs', version: '1.4' },
];

/** For each module in the manual's table, a command and what it prints on the node. */
const MODULES: Readonly<Record<string, readonly [string, string]>> = {
  command: ['systemctl show-environment | grep ^SITE', 'SITE=example'],
  file: ['stat -c "%a %G" /srv/apps', '2775 ops'],
  template: ['cat /etc/issue', 'cpu003'],
  service: ['systemctl is-active cron', 'inactive'],
  package: ['cat /opt/site-tools', '1'],
  copy: ['cat /etc/motd', 'copied'],
  apt: ['cat /opt/site-agent', '1'],
  lineinfile: ['grep -cx -e /bin/tcsh -e /bin/sh /etc/shells', '2'],
  systemd: ['systemctl is-enabled apt-daily.timer', 'masked'],
  yum: ['command -v nft || echo gone', 'gone'],
  dnf: ['cat /opt/site-libs', '1.4'],
  get_url: ['cat /srv/data/set', 'downloaded'],
  user: ['id -G oncall', '2001 3000'],
  group: ['getent group ops', 'ops:x:3000:oncall'],
  apt_repository: [`apt-cache madison site-agent | grep -c ${ADMIN_ADDRESS}`, '2'],
  unarchive: ['cat /opt/tool/bin/run', 'unpacked'],
  mount: ['findmnt -no SIZE /local | xargs', '64M'],
  replace: ['grep ^UMASK /etc/login.defs', 'UMASK 027'],
};

/** The compute nodes manage packages during `check`, which gets the requests to the mirror. */
async function withMirror(
  { admin }: Cluster,
  check: (requests: readonly string[]) => Promise<void>,
): Promise<void> {
  const [folder, requests] = [mkdtempSync(join(tmpdir(), 'pact-mirror-')), [] as string[]];
  buildAptRepository(folder, PACKAGES);
  writeFileSync(join(folder, 'data'), 'downloaded\n');
  const server = createServer(({ url = '' }, response) => {
    requests.push(basename(decodeURI(url)));
    createReadStream(join(folder, requests.at(-1) ?? ''))
      .on('error', () => response.writeHead(404).end())
      .pipe(response);
  }).listen(80, ADMIN_ADDRESS);
  await admin.run('pact-journal policy set compute --set manage_packages=true');
  await check(requests).finally(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await admin.run('pact-journal policy set compute --set manage_packages=false');
}

const entryOf = (output: string): number => Number(/committed (?:as entry )?(\d+)/u.exec(output)?.[1]);

export const SITE_LIFE: Checks = {
  async 'site: a user joins, runs a job, leaves, and cannot log in'(cluster) {
    const { admin } = cluster;
    const asGuest = (script: string): Promise<string> =>
      admin.run(`ssh -o LogLevel=info -i guest guest@ctl1 ${quoted(script)}`);
    const declare =
      'pact-journal set users guest --uid 4001 --groups sudo --ssh-key "$(cat guest.pub)" --global --wait';
    await admin.run(`ssh-keygen -q -t ed25519 -N '' -f guest; ${declare}`);
    assert.equal(await asGuest('srun -N1 id -Gn'), 'guest sudo');
    // The user keeps a second way in, and a process.
    await asGuest(
      'mkdir -m 700 .ssh; cp /etc/ssh/pact-keys/guest .ssh/authorized_keys; sleep 60 >/dev/null 2>&1 &',
    );
    await admin.run(`${declare} --locked`);
    await assert.rejects(asGuest('true'), /expired/u);
    await admin.run('pact-journal unset users guest --global --wait');
    await assert.rejects(asGuest('true'), /Permission denied/u);
    await assertOn(
      cluster,
      ['ctl1', 'cpu001'],
      'grep -c guest /etc/group; ls -d /home/guest; pact-node diff',
      '0\n/home/guest',
    );
  },

  async 'site: a bad sudoers file never gets in place'(cluster) {
    const { admin } = cluster;
    const rule = (content: string): object => ({
      files: { '/etc/sudoers.d/ops': { content, mode: '0440', check: ['visudo', '-cf', '%s'] } },
    });
    const traces = 'stat -c %i.%z /etc/sudoers.d/ops; ls -A /etc/sudoers.d; sudo -l -U hpcuser';
    await admin.run(commitNow('ctl1', rule('hpcuser ALL=(ALL) ALL\n'), '--wait'));
    const before = await admin.on('ctl1', traces);
    await assert.rejects(
      admin.run(rollOut('ctl1', rule('hpcuser ALL=(ALL ALL\n'))),
      /the check has ended with status 1.*syntax error/u,
    );
    await assertOn(cluster, ['ctl1'], traces, before);
    await admin.run('pact-journal unset files /etc/sudoers.d/ops --node ctl1 --now --wait');
  },

  async 'site: tmpfiles, library paths and certificate authorities take effect, and end'(cluster) {
    const { admin } = cluster;
    await admin.on('ctl1', 'mkdir /opt/lib; cp /usr/lib/*/libmunge.so.2 /opt/lib');
    const files = {
      '/etc/tmpfiles.d/locks.conf': { content: 'd /run/locks2 1777 root root -\n' },
      '/etc/ld.so.conf.d/site.conf': { content: '/opt/lib\n' },
      '/usr/local/share/ca-certificates/site.crt': {
        content: `${await admin.run('cat certs/server-ca.pem')}\n`,
      },
    };
    const effects =
      'ls /run | grep -c locks2; ldconfig -p | grep -c /opt/lib; openssl verify /etc/pact/server-ca.pem 2>&1 | grep -c OK; :';
    const entry = entryOf(await admin.run(rollOut('ctl1', { files })));
    await assertOn(cluster, ['ctl1'], effects, '1\n1\n1');
    await admin.run(`pact-journal rollback --change ${entry} --wait`);
    await assertOn(cluster, ['ctl1'], effects, '0\n0\n0');
  },

  'site: a broken version of a package reaches one node, and is taken back': (cluster) =>
    withMirror(cluster, async (requests) => {
      const set = (words: string): Promise<string> =>
        cluster.admin.run(`pact-journal ${words} --vcluster compute --wait`);
      const entry = entryOf(
        await set(
          `set files /etc/apt/sources.list --content 'deb [trusted=yes] http://${ADMIN_ADDRESS}/ ./' --now`,
        ),
      );
      await set('set packages site-agent 1 --now');
      await assert.rejects(
        set(`set packages site-agent 2 ${PATIENT}`),
        /reverted on 1 of 1\s+the revert has passed the test on cpu001\n[^]*cpu001: failed: site-agent\.service does not run/u,
      );
      assert.equal(requests.filter((name) => name === 'site-agent_2.deb').length, 1);
      await reboot(cluster, 'cpu002');
      await assertOn(
        cluster,
        COMPUTE_NODES,
        'cat /opt/site-agent; systemctl is-active site-agent; pact-node diff',
        '1\nactive',
      );
      await set(`rollback --to ${entry - 1} --now`);
      await assertOn(
        cluster,
        COMPUTE_NODES,
        'ls /opt/site-agent 2>/dev/null || systemctl is-active site-agent || :',
        'inactive',
      );
    }),

  "site: the manual's equivalents of Ansible's modules work": (cluster) =>
    withMirror(cluster, async () => {
      const { admin } = cluster;
      const rows = [
        ...readFileSync(join(root, 'docs/guides/from-ansible.md'), 'utf8').matchAll(
          /^\| `(\w+)` +\| +\d+ \| `([^`]*)`/gmu,
        ),
      ];
      assert.deepEqual(
        rows.map(([, module]) => module),
        Object.keys(MODULES),
      );
      const output =
        await admin.run(`mkdir -p roles/files/tool/bin; cd roles; echo copied >files/motd; echo unpacked >files/tool/bin/run
        printf '%s\\n' ${rows.map(([, , line = '']) => quoted(line)).join(' ')} >values.toml; pact-journal commit -f values.toml --node cpu003 --accept-loss package:nftables --wait`);
      const column = (at: 0 | 1): string =>
        Object.values(MODULES)
          .map((row) => row[at])
          .join('\n');
      await assertOn(cluster, ['cpu003'], column(0), column(1));
      // The mirror lacks the removed package, so only a clean image has it again.
      await admin.run(`pact-journal rollback --change ${entryOf(output)} --now`);
      await reboot(cluster, 'cpu003');
    }),
};
