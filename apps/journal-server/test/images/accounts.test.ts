/** Accounts in a real Debian, judged by its own programs. */
import { beforeEach, expect, it } from 'vitest';
import { declaring } from '../node/declaring.ts';
import { inside, installDebian } from './debian.ts';

const { applies, commit, ends, image } = declaring();
const on = (script: string) => inside(image(), script);
const accounts = () => on('cd /etc; sort passwd group gshadow subuid; cut -d: -f1,2,8 shadow | sort');
const sysusers = (content: string, template = false) => ({
  files: { '/etc/sysusers.d/site.conf': { content, template } },
});
const KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)} laptop`;

beforeEach(() => installDebian(image()));

it('each field follows the declaration, and only the home directory stays', async () => {
  const before = accounts();
  const guest = {
    uid: 4001,
    group: 'lab',
    groups: ['sudo'],
    shell: '/bin/sh',
    comment: '-r $(id)',
    locked: true,
  };
  const undo = await applies({
    users: { guest },
    unix_groups: { lab: { gid: 5000, members: ['daemon'] } },
    files: { '/srv/own': { content: 'x', owner: 'guest:lab' } },
  });
  expect(
    on('id guest; id -Gn daemon; getent passwd guest; stat -c %u:%g /srv/own /home/guest/.bashrc').split(
      '\n',
    ),
  ).toEqual([
    'uid=4001(guest) gid=5000(lab) groups=5000(lab),27(sudo)',
    'daemon lab',
    'guest:x:4001:5000:-r $(id):/home/guest:/bin/sh',
    '4001:5000',
    '4001:5000',
  ]);
  expect(on('su guest -c id')).toContain('expired');
  await applies({ users: { guest: { uid: 4001 } } });
  expect(on('su guest -c "id; printenv SHELL"')).toBe(
    'uid=4001(guest) gid=4001(guest) groups=4001(guest)\n/bin/bash',
  );
  on('usermod --shell /bin/dash guest');
  expect(await ends('diff', 1)).toContain('the user guest has the shell "/bin/dash"');
  await undo();
  expect([accounts(), on('ls /home')]).toEqual([before, 'guest']);
  await applies({ users: { next: {} } });
  expect(on('id -u next')).toBe('4002');
});

it('an account of the image returns with its password and its groups', async () => {
  on('useradd --groups adm vendor; echo vendor:word | chpasswd');
  const before = accounts();
  for (const vendor of [{ shell: '/bin/false', groups: ['adm', 'sudo'], locked: true }, { absent: true }]) {
    const undo = await applies({ users: { vendor } });
    expect(on('su vendor -c id')).toMatch(/expired|does not exist/u);
    await undo();
    expect(accounts()).toBe(before);
  }
});

it('the undo of a deletion brings the account back as it last was', async () => {
  on('useradd vendor; echo vendor:word | chpasswd');
  await applies({ users: { vendor: { shell: '/bin/bash' } } });
  on('passwd --lock vendor; chage --maxdays 90 vendor');
  const before = on('grep vendor /etc/passwd /etc/shadow');
  await (
    await applies({ users: { vendor: { absent: true } } })
  )();
  expect(on('grep vendor /etc/passwd /etc/shadow')).toBe(before);
});

it('the own group follows a corrected ID', async () => {
  for (const uid of [2001, 2002]) await applies({ users: { guest: { uid } } });
  expect(on('id -g guest')).toBe('2002');
});

it('a new owner keeps the capabilities of a program', async () => {
  on('cp /bin/true /srv/program; setcap cap_net_raw+ep /srv/program');
  await applies({ files: { '/srv/program': { owner: 'root:adm' } } });
  expect(on('stat -c %G /srv/program; getcap /srv/program')).toBe('adm\n/srv/program cap_net_raw=ep');
});

it('without records of accounts, only the users that systemd-sysusers has made end with their file', async () => {
  const lines = 'u made 1500\nu manual 1501\n';
  on(`useradd --uid 1501 manual; echo '${lines}' | systemd-sysusers -`);
  const before = on('getent passwd manual');
  const undo = await applies(sysusers(lines));
  const stored = JSON.parse(image().read('/etc/pact/state/records.json') ?? '') as Record<
    'records' | 'originals',
    [string][]
  >;
  const [records, originals] = [stored.records, stored.originals].map((all) =>
    all.filter(([key]) => /^(?:file-|\/)/u.test(key)),
  );
  image().put('/etc/pact/state/records.json', JSON.stringify({ ...stored, format: 2, records, originals }));
  await ends('apply', 0);
  await undo();
  expect(on('getent passwd made manual')).toBe(before);
});

it('an ID that conflicts with the image changes nothing', async () => {
  const before = accounts();
  const undo = await commit({
    users: { mail: { uid: 980, groups: ['sudo'] }, guest: { uid: 33 } },
    unix_groups: { adm: { gid: 981 }, lab: { gid: 27 } },
  });
  const output = await ends('apply', 1);
  for (const text of ['user mail has 8', 'user www-data has 33', 'group adm has 4', 'group sudo has 27'])
    expect(output).toContain(`the ID conflicts with the node: the ${text}`);
  expect(accounts()).toBe(before);
  await undo();
  expect(accounts()).toBe(before);
});

it('a node with a directory service creates no user without an ID', async () => {
  image().put('/etc/sssd/sssd.conf', '');
  await commit({ users: { remote: { groups: ['sudo'] } } });
  expect(await ends('apply', 1)).toContain('a local one needs a uid');
  expect(accounts()).not.toContain('remote');
});

it('the accounts of a file in sysusers.d follow it, and survive a wrong line', async () => {
  await applies(sysusers('# none\n'));
  const before = accounts();
  const undo = await applies(
    sysusers('u guest 4001 "A guest" /tmp /bin/bash\nm guest sudo\nm daemon sudo\n'),
  );
  expect(on('getent group sudo')).toBe('sudo:x:27:guest,daemon');
  await commit(sysusers('u guest {{ node.name }}\n', true));
  expect(await ends('apply', 1)).toContain('line 1: uid: expected a number');
  expect(on('id -u guest')).toBe('4001');
  await commit(sysusers('u guest 4001 - /tmp /bin/sh\nu mail 980\n'));
  expect(await ends('apply', 1)).toContain('the user mail has 8');
  expect(on('getent group sudo; getent passwd guest')).toBe('sudo:x:27:\nguest:x:4001:4001::/tmp:/bin/sh');
  await undo();
  expect(accounts()).toBe(before);
});

it("declared keys add to the site's key files, and need sshd's drop-ins", async () => {
  image().put('/etc/ssh/sshd_config', 'Port 22\n');
  const undo = await commit({ users: { root: { ssh_keys: [KEY] } } });
  expect(await ends('apply', 1)).toContain('sshd does not read the keys');
  await applies({
    files: {
      '/etc/ssh/sshd_config': {
        content: 'Include /etc/ssh/sshd_config.d/*.conf\nAuthorizedKeysFile /keys/%u\n',
      },
    },
  });
  expect(on('cat /etc/ssh/sshd_config.d/* /etc/ssh/pact-keys/root')).toBe(
    `AuthorizedKeysFile /etc/ssh/pact-keys/%u /keys/%u\n${KEY}`,
  );
  await undo();
  expect(on('ls /etc/ssh')).toBe('sshd_config');
});
