/** What a site meets when it moves over with running nodes. Each check gets a clean node. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { ADMIN_ADDRESS } from '../cluster/network.ts';
import { eventually } from '../cluster/processes.ts';
import type { Room } from './room.ts';

const SUDO = 'sudo -n id -un';
const ROLLOUT = ['--rollout=1', '--healthy-for=2s', '--wait'];

/** Returns the names of the tasks that have changed something, or would. */
async function ansible({ node }: Room, options = ''): Promise<readonly string[]> {
  const output = await node.run(
    `LC_ALL=C.UTF-8 HOME=/tmp ansible-playbook -i localhost, ${options} /srv/playbook.yml 2>&1 </dev/null | cat`,
  );
  assert.match(output, /unreachable=0 +failed=0/u);
  return output
    .split(/^(?:TASK|RUNNING HANDLER) \[/mu)
    .flatMap((task) => (/^changed: /mu.test(task) ? task.split(']', 1) : []));
}

async function fromAnsible(room: Room): Promise<void> {
  const { node } = room;
  const facts = async (): Promise<readonly string[]> => [
    await room.ssh('dave', SUDO),
    await room.ssh('erin', SUDO),
    await node.run(`cd /etc; cat passwd shadow group gshadow sudoers.d/* ssh/sshd_config security/limits.conf; dpkg-query --show
      systemctl show --property=Id,InvocationID,MainPID cron ssh dbus systemd-journald`),
  ];
  assert.ok((await ansible(room)).includes('packages'));
  const before = await facts();
  assert.deepEqual(before.slice(0, 2), ['root', 'root']);
  await room.commit(readFileSync(join(import.meta.dirname, 'site.toml'), 'utf8'), []);
  await room.follow();
  assert.deepEqual(await facts(), before);
  assert.deepEqual(await ansible(room, '--check'), []);

  await room.change('set', 'users', 'dave', '--groups=ops');
  assert.match(await room.ssh('dave', `id -Gn; ${SUDO}`), /^dave ops\nsudo/u);
  assert.deepEqual(await ansible(room, '--check'), ['user dave']);

  await room.change('set', 'files', '/etc/sudoers.d/erin', '--absent', '--accept-loss=sudo');
  assert.match(await room.ssh('erin', SUDO), /^sudo/u);
  await assert.rejects(
    room.change('set', 'users', 'erin', '--ssh-key='),
    /remove it from \/home\/erin\/\.ssh\/authorized_keys/u,
  );
  await room.change('set', 'files', '/home/erin/.ssh/authorized_keys', '--absent', '--accept-loss=login');
  assert.match(await room.ssh('erin', 'id'), /Permission denied/u);
}

const LDAP = `mkdir /run/ldap; cd /run/ldap
  printf '%s\\n' 'include /etc/ldap/schema/core.schema' 'include /etc/ldap/schema/cosine.schema' 'include /etc/ldap/schema/nis.schema' \\
    'modulepath /usr/lib/ldap' 'moduleload back_mdb' 'database mdb' 'suffix o=site' 'directory /run/ldap' >slapd.conf
  user() { printf 'dn: uid=%s,o=site\\nobjectClass: account\\nobjectClass: posixAccount\\ncn: x\\nuidNumber: %s\\ngidNumber: 50000\\nhomeDirectory: /users/%s\\n\\n' $1 $2 $1; }
  { printf 'dn: o=site\\nobjectClass: organization\\n\\ndn: cn=lab,o=site\\nobjectClass: posixGroup\\ngidNumber: 50000\\n\\n'
    user carol 50001; user dan 50002; } | slapadd -f slapd.conf
  systemd-run --quiet slapd -d 0 -f /run/ldap/slapd.conf -h ldap://127.0.0.1
  umask 077; printf '%s\\n' '[sssd]' services=nss domains=site '[domain/site]' id_provider=ldap ldap_uri=ldap://127.0.0.1 \\
    ldap_search_base=o=site ldap_id_use_start_tls=false >/etc/sssd/sssd.conf`;

async function lateDirectory(room: Room): Promise<void> {
  const { node } = room;
  await node.run(LDAP);
  await room.commit(
    'users = { carol = { uid = 50001, groups = ["adm"] }, twin = { uid = 50002 }, own = { uid = 2001 } }\nunix_groups.lab = { gid = 3000 }',
    [],
  );
  await room.follow();
  await eventually(() => node.run('systemctl restart sssd; getent passwd dan'));
  await room.commit('files."/etc/issue" = { content = "any change" }', []);
  await eventually(async () =>
    assert.equal(
      await node.run(
        'getent passwd carol own | cut -d: -f1,3,4,6; id -Gn carol; getent group lab | cut -d: -f3',
      ),
      'carol:50001:50000:/users/carol\nown:2001:2001:/home/own\nlab adm\n50000\n',
    ),
  );
  assert.deepEqual((await node.run('pact-node diff || :')).trim().split('\n'), [
    'differs: unix_groups lab (the group lab has the ID 50000)',
    'differs: users twin (the local account twin hides dan of the directory service: declare another ID)',
  ]);
}

const DATABASE = `services.db = "enabled"
  [files."/etc/systemd/system/db.service"]
  content = """[Unit]\nAfter=pact-node-boot.service\n[Service]\nRuntimeDirectory=db
ExecStart=sh -c 'sleep 3; mkdir /run/db/ready; exec sleep infinity'\n[Install]\nWantedBy=multi-user.target\n"""
  [files."/etc/db-users"]
  content = "alice"
  run = ["cp", "/etc/db-users", "/run/db/ready/"]
  wait_for = "db"`;

async function commandAfterUnit(room: Room): Promise<void> {
  await room.commit(DATABASE, []);
  await room.follow();
  assert.equal(await room.node.run('cat /run/db/ready/db-users'), 'alice');
  await room.change('rollback', '--to=0');
  await room.commit(DATABASE, ROLLOUT);
  assert.equal(await room.node.run('cat /run/db/ready/db-users'), 'alice');
}

async function hangingMirror(room: Room): Promise<void> {
  const sockets: Socket[] = [];
  const mirror = createServer((socket) => sockets.push(socket.on('error', () => undefined)));
  mirror.listen(80, ADMIN_ADDRESS);
  await room.commit(
    `packages.site-tools = "*"
    users = { oncall = { uid = 2001, groups = ["sudo"], ssh_keys = ["KEY"] }, guest = { uid = 2002, ssh_keys = ["KEY"] } }
    files."/etc/pam.d/sshd" = { lines = ["account [success=1 default=ignore] pam_succeed_if.so quiet user ingroup sudo"], before = "pam_nologin" }
    files."/etc/sudoers.d/admins" = { content = "%sudo ALL=(ALL) NOPASSWD: ALL\\n", mode = "0440" }
    files."/etc/apt/sources.list" = { content = "deb [trusted=yes] http://${ADMIN_ADDRESS}/ ./\\n" }`,
    [],
  );
  // As in a boot, /run/nologin exists.
  await room.node.run('systemctl stop systemd-user-sessions');
  room.follow().catch(() => undefined);
  await once(mirror, 'connection');
  await eventually(async () => assert.match(await room.ssh('oncall', SUDO), /^root$/mu), 30_000);
  assert.equal(await room.ssh('guest', 'id'), '');
  // journald cannot tell the unit of a process that has already exited.
  await eventually(() => room.node.run('journalctl | grep "denied for user guest by PAM"'));
  const reports = (pattern: RegExp): Promise<void> =>
    eventually(async () => assert.match(await room.member.command(['node', 'status']), pattern));
  await reports(/outdated.*packages wait for the mirror/u);
  assert.equal(await room.node.run('systemctl is-active pact-node-boot || :'), 'activating\n');
  mirror.close();
  for (const socket of sockets) socket.destroy();
  await reports(new RegExp(`refresh of the repositories has failed.*${ADMIN_ADDRESS}`, 'u'));
}

async function sshSocket(room: Room): Promise<void> {
  await room.node.run('systemctl disable --now ssh.service; systemctl enable --now ssh.socket');
  await room.ssh('root', 'true');
  await room.follow();
  await room.commit('users.vendor = { uid = 4001, ssh_keys = ["KEY"] }');
  assert.equal(await room.ssh('vendor', 'id -un'), 'vendor');
  await room.change('unset', 'users', 'vendor');
  assert.match(await room.ssh('vendor', 'id'), /Permission denied/u);
}

async function bindMount(room: Room): Promise<void> {
  await room.node.run('touch /srv/bound /srv/source; mount --bind /srv/source /srv/bound');
  await room.follow();
  await assert.rejects(room.commit('files."/srv/bound" = { content = "new" }'), /the path is a bind mount/u);
}

async function beforeEnrollment({ node }: Room): Promise<void> {
  await node.run('mkdir -p /etc/pact/state; mount -t tmpfs -o ro tmpfs /etc/pact/state; touch /tmp/before');
  const output = await node.run('pact-node check || echo status $?');
  assert.match(output, /^files: .*\/etc\/pact\/state is on a read-only file system/mu);
  assert.match(output, /^network: declared interfaces have no effect[^]*^status 1$/mu);
  assert.equal(
    await node.run('find /etc /var/lib /var/cache /run/pact* -newer /tmp/before 2>/dev/null || :'),
    '',
  );
}

async function formerValues(room: Room): Promise<void> {
  const { node, member } = room;
  await node.run('echo image >/srv/kept');
  await member.command(
    ['commit', '-f', '-', '--format=toml', '--global'],
    'users.root.password = "$6$wide$a"',
  );
  await room.commit(
    'users.root.password = "$6$narrow$b"\nfiles."/srv/grown" = { content = "", initial = true }',
    [],
  );
  await room.follow();
  await room.change('unset', 'users', 'root');
  assert.match(await node.run('getent shadow root'), /^root:\$6\$wide\$a:/u);

  await node.run('echo job >>/srv/grown');
  await room.commit('files = { "/srv/kept" = { content = "whole" }, "/srv/grown" = { content = "whole" } }');
  await room.commit('files."/srv/kept" = { content = "first", initial = true }');
  assert.equal(await node.run('cat /etc/pact/state/manual/* /srv/kept'), 'job\nfirst');
  await room.change('unset', 'files', '/srv/kept');
  assert.equal(await node.run('cat /srv/kept'), 'image\n');
}

export const CHECKS: Readonly<Record<string, (room: Room) => Promise<void>>> = {
  'before the enrollment, check names the limits and changes nothing': beforeEnrollment,
  'a takeover from Ansible changes nothing, and a dropped right is gone': fromAnsible,
  'a local account gives way to LDAP when sssd starts': lateDirectory,
  'a command waits for a new service, at a boot and in a rollout': commandAfterUnit,
  'while the mirror hangs, an administrator logs in, and the node reports why it waits': hangingMirror,
  'the first and the last key work with ssh.socket': sshSocket,
  'a file that is a bind mount is reported as one': bindMount,
  'a wider password and the original of an initial file return': formerValues,
};
