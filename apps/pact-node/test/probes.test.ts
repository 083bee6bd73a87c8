/** The decisions of single vital signs. The server's test/images/long/signs.test.ts runs them with the real programs. */
import { expect, test } from 'vitest';
import { namedInSudoers } from '../src/signs/administrators.ts';
import { checkWithGates, findGates } from '../src/signs/gates.ts';
import { loginSign } from '../src/signs/logins.ts';
import { mountSign } from '../src/signs/mounts.ts';
import { portSign } from '../src/signs/ports.ts';
import { resolverSign } from '../src/signs/resolver.ts';
import { CannotProbe, lost } from '../src/signs/sign.ts';
import { connectionsFrom, exampleOf, isHostPattern, namedClients } from '../src/signs/ssh/clients.ts';
import { withoutLogging } from '../src/signs/sudoers.ts';
import { temporaryFileSign } from '../src/signs/temporary-files.ts';
import { modelHost, readingOf } from './model-host.ts';

const [SLURM, SSS] = ['account pam_slurm_adopt.so', 'account pam_sss.so'];

test('only the gates that a login needs stay open', async () => {
  expect(await findGates([SLURM, SSS], async (closed) => !closed.includes(SSS))).toEqual({
    closed: [SLURM],
    needed: [SSS],
  });
  expect(await findGates([SLURM, SSS], async () => false)).toBeUndefined();
});

test.each([
  ['that it did not need', SSS, { closed: [SSS], needed: [] }, true, 'lost'],
  ['that it always needed', SSS, { closed: [], needed: [SSS] }, true, undefined],
  ['that is new', SSS, { closed: [], needed: [] }, true, 'unchecked'],
  ['that wants a job of an administrator', SLURM, { closed: [], needed: [] }, true, 'lost'],
  ['that wants a job of a user', SLURM, { closed: [], needed: [] }, false, 'unchecked'],
  ['that an earlier release did not record', SLURM, undefined, true, undefined],
])('a login needs a gate %s', async (_, gate, before, isAdministrator, state) => {
  const probe = async (closed: readonly string[]) => (closed.includes(gate) ? lost('denied') : undefined);
  expect((await checkWithGates([gate], before, isAdministrator, probe))?.state).toBe(state);
});

test('each client in an access rule gives one address, if the node can reach it', async () => {
  const files = {
    '/etc/security/access.conf': '+:root:LOCAL cron head\r\n-:ALL:ALL EXCEPT 10.3.0.0/255.255.0.0 @admins',
    '/etc/hosts.allow': 'sshd: 192.168.7. [fd00::]/64 127.0.0.1 : allow # 10.9.9.9',
    '/etc/ssh/sshd_config.d/a.conf': 'AllowUsers root@10.1.* ada\nMatch LocalAddress 10.8.8.8 Host *.site',
  };
  const respond = (command: string) =>
    command === 'getent ahosts -- head'
      ? '10.0.0.1 STREAM'
      : /route get (?:10|fd)/u.test(command)
        ? 'dev a src 10.0.0.2'
        : undefined;
  const reading = readingOf(modelHost(files, respond));
  const clients = namedClients(reading, 'from="!10.4.0.0/16" ssh-rsa AAAA ada@laptop');
  expect(clients.filter(isHostPattern)).toEqual(['@admins', '*.site']);
  const examples = await Promise.all(clients.map((client) => exampleOf(reading, client)));
  expect(examples.filter(Boolean)).toEqual(['10.0.0.1', '10.3.0.1', 'fd00::1', '10.1.1.1', '10.4.0.1']);
  const settings = new Map([['listenaddress', ['[::]:22', '127.0.0.1:22', '0.0.0.0:22', '10.5.0.2:2222']]]);
  expect(await connectionsFrom(reading, settings, '10.0.0.1')).toEqual([
    { addr: '10.0.0.1', laddr: '10.0.0.2', lport: '22' },
    { addr: '10.0.0.1', laddr: '10.5.0.2', lport: '2222' },
  ]);
});

test.each([
  ['ssh-ed25519 AAAAC3', 'the node has no ssh'],
  ['', 'no tested user has a key or a recent login'],
])('if no login can be tried, that is reported, and sshd must still respond: "%s"', async (keys, reason) => {
  const settings =
    'authorizedkeysfile /keys\npubkeyauthentication yes\nloglevel INFO\nlistenaddress 0.0.0.0:22\n';
  let response = 'SSH-2.0-OpenSSH\r\n\0\0\0\0\0\u0014';
  const host = modelHost(
    { '/usr/sbin/sshd': '', '/etc/passwd': 'root:x:0:0::/:/bin/sh\n' },
    (command) => (command.includes('sshd -T') ? settings : command.endsWith('/keys') ? keys : ''),
    { exchange: async () => response },
  );
  expect(Object.fromEntries(await loginSign.record(readingOf(host)))).toEqual({
    '': new CannotProbe(reason),
    sshd: true,
  });
  response = '';
  expect(await loginSign.check(readingOf(host), 'sshd', true, [])).toEqual(
    lost('sshd does not answer on port 22'),
  );
});

test.each([
  [{ '/etc/resolv.conf': 'nameserver 10.0.0.9\nnameserver 10.0.0.1' }, undefined],
  [{ '/etc/resolv.conf': 'nameserver 10.0.0.9' }, 'there is no response from 10.0.0.9'],
  [{ '/etc/resolv.conf': 'nameservr 10.0.0.1' }, '/etc/resolv.conf has no nameserver'],
  [{ '/etc/nsswitch.conf': 'hosts: files # dns' }, '/etc/nsswitch.conf does not list dns'],
])('a resolver that responded must still respond: %j', async (change, cause) => {
  const readingWith = (files: object) =>
    readingOf(
      modelHost({ '/etc/resolv.conf': 'nameserver 10.0.0.1', ...files }, undefined, {
        async askDns(server, [name]) {
          if (server !== '10.0.0.1' || name !== 'cpu001') throw new Error('refused');
        },
      }),
    );
  expect([...(await resolverSign.record(readingWith({})))]).toEqual([['/etc/resolv.conf', 1]]);
  expect((await resolverSign.check(readingWith(change), '/etc/resolv.conf', 1, []))?.cause).toBe(cause);
});

test('a resolver that times out before a change is unknown', async () => {
  const askDns = () => Promise.reject(Object.assign(new Error('timeout'), { code: 'ETIMEOUT' }));
  const reading = readingOf(modelHost({ '/etc/resolv.conf': 'nameserver 10.0.0.1' }, undefined, { askDns }));
  expect((await resolverSign.record(reading)).get('/etc/resolv.conf')).toBeInstanceOf(CannotProbe);
});

test('a temporary directory works, is broken or is unknown', async () => {
  const reading = readingOf(
    modelHost({}, (command) => (command.includes('mktemp') ? '/tmp ok\n/var/tmp Permission denied\n' : '')),
  );
  const losses = await Promise.all(
    ['/tmp', '/var/tmp', '/dev/shm'].map((path) => temporaryFileSign.check(reading, path, true, [])),
  );
  expect(losses.map((loss) => loss?.state)).toEqual([undefined, 'lost', 'unchecked']);
});

test('the rules of sudo include other files, also in a loop', () => {
  const reading = readingOf(
    modelHost({
      '/etc/passwd': 'ada:x:1:1::/:\nbob:x:2:2::/:\n',
      '/etc/sudoers': '#includedir site\n# Defaults log_servers=a\n# bob ALL=ALL',
      '/etc/site/rules': '@include ../sudoers\nDefaults logfile=/srv/log\nada ALL=ALL',
    }),
  );
  expect(namedInSudoers(reading)).toEqual(['ada']);
  expect(withoutLogging(reading)).toBe('\nDefaults !logfile\nDefaults!ALL !logfile\n');
});

test('a mount of /etc/fstab must stay mounted', async () => {
  const readingWith = (mounts: string) =>
    readingOf(modelHost({ '/etc/fstab': 'nas:/ /home nfs rw\n', '/proc/self/mounts': mounts }, () => ''));
  expect([...(await mountSign.record(readingWith('nas:/ /home nfs rw 0 0')))]).toEqual([['/home', true]]);
  expect(await mountSign.check(readingWith(''), '/home', true, [])).toEqual(lost('it is not mounted'));
});

test.each([
  ['00000000', undefined],
  ['0100007F', lost('ssh.service listens only on the loopback address')],
])('an open port must stay open: %s', async (address, loss) => {
  const reading = readingOf(modelHost({ '/proc/net/tcp': `0: ${address}:0016 0:0 0A 0 0 0 0 0 7` }));
  expect(await portSign.check(reading, 'tcp/22', { unit: 'ssh.service', isOpen: true }, [])).toEqual(loss);
});
