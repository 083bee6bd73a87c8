/** Accounts in a real Debian, judged by its own programs. */
import { execFileSync } from 'node:child_process';
import { beforeEach, expect, it } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { inside, installDebian } from '../debian.ts';
import { asFromEarlierRelease } from '../earlier-release.ts';

const { applies, attempt, commit, ends, image, name, pact } = declaring(38);
const on = (script: string) => inside(image(), script);
const accounts = () => on('cd /etc; sort passwd group gshadow subuid; cut -d: -f1,2,8 shadow | sort');
const sysusers = (content: string, template = false) => ({
  files: { '/etc/sysusers.d/site.conf': { content, template } },
});
/** All tables, with the password hashes. */
const everything = () => on('cd /etc; sort passwd shadow group gshadow subuid subgid');
const GAIN = `echo guest:word | chpasswd; chage --maxdays 90 --mindays 2 --expiredate 2099-01-01 guest; chfn --room 7 guest
  usermod --shell /bin/dash --append --groups adm --add-subuids 900000-900009 guest; gpasswd --administrators guest audio`;
const unset = async (kind: string, key: string) => {
  const output = await pact('unset', kind, key, '--vcluster', name());
  await ends('apply', 0);
  return async () => {
    await pact(
      'rollback',
      '--vcluster',
      name(),
      '--to',
      String(Number(/committed (\d+)/u.exec(output)?.[1]) - 1),
    );
    await ends('apply', 0);
  };
};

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

it('no change of an account touches a file of its user, nor does its undo', async () => {
  on('useradd --create-home eve; echo "USERDEL_CMD /etc/leaver" >>/etc/login.defs');
  image().put('/etc/leaver', '#!/bin/sh\nrm /var/spool/cron/"$1"\n', 0o755);
  await applies({ users: { guest: { uid: 4001, group: 'lab' } }, unix_groups: { lab: { gid: 5000 } } });
  on(`mkdir /var/spool/cron; for user in eve guest; do
    for file in /home/$user/own /home/$user/shared /var/mail/$user /var/spool/cron/$user; do touch $file; chown $user: $file; done
    chgrp users /home/$user/shared; done`);
  const files = () => on('find /home /var/mail /var/spool/cron -printf "%p %U:%G %m %C@\\n" | sort');
  const before = files();
  const undo = await applies({
    users: { eve: { group: 'users', home: '/home/guest' }, guest: { uid: 4002, group: 'lab' } },
    unix_groups: { lab: { gid: 5001 } },
  });
  expect([on('id -g eve; id -u guest; id -g guest'), files()]).toEqual(['100\n4002\n5001', before]);
  await applies({ users: { eve: { absent: true }, guest: { absent: true } } });
  expect(files()).toBe(before);
  await undo();
  expect([on('id -gn eve; id -u guest; id -g guest'), files()]).toEqual(['eve\n4001\n5000', before]);
});

it.each(['the image', 'a declaration'])(
  'the undo of a removal brings back all of a user of %s',
  async (source) => {
    if (source === 'the image') on('useradd first; useradd guest; userdel first');
    await applies({ users: { guest: { groups: ['sudo'] } } });
    on(GAIN);
    const before = everything();
    const password = on('grep guest /etc/shadow | cut -d: -f2');
    const removals = [() => applies({ users: { guest: { absent: true } } }), () => unset('users', 'guest')];
    for (const remove of source === 'the image' ? removals.slice(0, 1) : removals) {
      const undo = await remove();
      expect(everything()).not.toMatch(/^guest:x:\d+:\d|[:,]guest\b/mu);
      expect(on(`grep -rlF '${password}' /etc/pact /run | xargs stat -c %a | sort -u`)).toBe('600');
      await undo();
      expect(everything()).toBe(before);
    }
    await ends('diff', 0);
  },
);

it('a later user of the same name inherits nothing, and a rollback past it brings back the first one', async () => {
  await applies({ users: { guest: { uid: 4001, groups: ['sudo'] } } });
  on(GAIN);
  const before = everything();
  const undo = await unset('users', 'guest');
  await applies({ users: { guest: { uid: 4001 } } });
  expect(on('id -Gn guest; grep guest /etc/shadow | cut -d: -f2,8; grep -c 900000 /etc/subuid')).toBe(
    'guest\n*:\n0',
  );
  on('echo guest:other | chpasswd; usermod --groups video guest');
  await undo();
  expect(everything()).toBe(before);
});

it('a user whose free ID has gone to another one returns with a new ID', async () => {
  await applies({ users: { guest: { system: true } } });
  on('echo guest:word | chpasswd');
  const [uid, password] = [on('id -u guest'), on('grep guest /etc/shadow')];
  const undo = await unset('users', 'guest');
  on(`useradd --system --uid ${uid} other`);
  await undo();
  expect([on(`id -un ${uid}; id -gn guest`), on('grep guest /etc/shadow')]).toEqual([
    'other\nguest',
    password,
  ]);
});

it('the undo of a removal brings back all of a group', async () => {
  on('groupadd vendor');
  await applies({ unix_groups: { lab: {} }, users: { guest: {} } });
  on('for group in lab vendor; do echo $group:word | chgpasswd; gpasswd -A bin -M daemon,guest $group; done');
  const before = everything();
  const absent = { absent: true };
  await (
    await applies({ unix_groups: { lab: absent, vendor: absent }, users: { guest: absent } })
  )();
  expect(everything()).toBe(before);
  const undo = await unset('unix_groups', 'lab');
  await applies({ unix_groups: { lab: { members: ['mail'] } } });
  expect(on('grep ^lab /etc/gshadow')).toBe('lab:!::mail');
  await undo();
  expect(everything()).toBe(before);
});

it('an account that an earlier version has removed returns from its original', async () => {
  on('useradd --groups adm vendor; echo vendor:word | chpasswd; chage --maxdays 90 vendor');
  const account = () => on('id vendor; grep vendor /etc/passwd /etc/shadow');
  const before = account();
  const undo = await applies({ users: { vendor: { absent: true } } });
  on('rm -f /etc/pact/state/removed-accounts.json');
  await undo();
  expect(account()).toBe(before);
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
  on('useradd --uid 1501 manual');
  // Version 247 needs /proc.
  execFileSync(
    'unshare',
    [`--mount-proc=${image().at('/proc')}`, 'chroot', image().root, 'systemd-sysusers', '-'],
    { input: lines, stdio: 'pipe' },
  );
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

const MEMBERSHIPS: readonly [string, (named: boolean) => object][] = [
  ['groups', (named) => ({ users: { dave: { groups: named ? ['sudo'] : [] } } })],
  ['members', (named) => ({ unix_groups: { sudo: { members: named ? ['dave'] : [] } } })],
  ['sysusers.d', (named) => sysusers(named ? 'm dave sudo\n' : '# none\n')],
  ['a template', (named) => sysusers(named ? 'm dave sudo\n' : '# {{ node.name }}\n', true)],
];

for (const [source, declaration] of MEMBERSHIPS)
  it(`a former membership ends when ${source} drops it, but not in a rollback`, async () => {
    on('useradd --groups adm,sudo dave');
    await commit(declaration(false));
    const undoGrant = await applies(declaration(true));
    await undoGrant();
    expect(on('id -Gn dave')).toBe('dave adm sudo');
    await applies(declaration(true));
    const undo = await applies(declaration(false));
    expect(on('id -Gn dave')).toBe('dave adm');
    await undo();
    expect(on('id -Gn dave')).toBe('dave adm sudo');
  });

it('a move takes a former membership away only if the new virtual cluster declares the user', async () => {
  const [other, rule] = [`${name()}-other`, { content: 'erin ALL=(ALL) ALL\n' }];
  on('useradd --groups adm,sudo dave; useradd --groups adm,sudo erin');
  image().put('/etc/sudoers.d/erin', rule.content);
  await pact('node', 'assign', name(), other, '--create');
  await commit({ users: { dave: {} } }, `--vcluster=${other}`);
  await pact('node', 'assign', name(), name());
  await applies({
    users: { dave: { groups: ['sudo'] }, erin: { groups: ['sudo', 'audio'] } },
    files: { '/etc/sudoers.d/erin': rule },
  });
  await pact('node', 'assign', name(), other);
  await ends('apply', 0);
  expect(on('id -Gn dave; id -Gn erin; cat /etc/sudoers.d/erin')).toBe(
    'dave adm\nerin adm sudo\nerin ALL=(ALL) ALL',
  );
});

it('unset restores the memberships that the node had', async () => {
  on('useradd --groups sudo dave; useradd --groups adm erin');
  const before = accounts();
  await applies({
    users: { dave: { groups: ['sudo'] } },
    unix_groups: { adm: { members: ['dave', 'erin'] } },
  });
  await unset('users', 'dave');
  await unset('unix_groups', 'adm');
  expect(accounts()).toBe(before);
});

it.each(['--to', '--change'])('a rollback %s in waves keeps a former membership', async (flag) => {
  const scope = `--vcluster=${name()}`;
  on('useradd --groups sudo kim');
  await applies({ users: { kim: {} } });
  image().watch();
  const entry = Number(
    /committed (\d+)/u.exec(await pact('set', 'users', 'kim', '--groups=sudo,audio', scope, '--wait'))?.[1],
  );
  expect(on('id -Gn kim')).toBe('kim sudo audio');
  const target = flag === '--to' ? [String(entry - 1), scope] : [String(entry)];
  await pact('rollback', flag, ...target, '-m', 'a mistake', '--rollout=1', '--healthy-for=1s', '--wait');
  expect(on('id -Gn kim')).toBe('kim sudo');
});

it('an upgrade reports the password aging of a user until a commit changes that user', async () => {
  on('sed -i "s/^PASS_MAX_DAYS.*/PASS_MAX_DAYS 60/" /etc/login.defs');
  const days = () => on('grep guest /etc/shadow | cut -d: -f5');
  await applies({ users: { guest: {} } });
  asFromEarlierRelease(image(), /^(?:shadow-|aging )/u);
  on('chage --maxdays 60 guest');
  await applies({ files: { '/etc/motd': { content: 'unrelated' } } });
  expect(await ends('diff', 1)).toContain('another password aging; unchanged by the upgrade');
  expect(days()).toBe('60');
  const undo = await applies({ users: { guest: { shell: '/bin/dash' } } });
  expect(days()).toBe('');
  await undo();
  expect(days()).toBe('60');
});

it('a node that has missed the end of a rollout takes a later drop for no undo', async () => {
  on('useradd --groups sudo dave');
  await applies({ users: { dave: { groups: ['sudo'] } } });
  image().put('/etc/pact/state/rollout', '1\n');
  await applies({ users: { dave: {} } });
  expect(on('id -Gn dave')).toBe('dave');
});

it('neither an undone rollout nor a conflict drops a former membership', async () => {
  on('useradd --uid 2050 --groups sudo dave');
  await applies({ users: { dave: {} } });
  const bad = { content: 'x', check: ['false', '%s'] };
  image().put(
    '/run/bad.json',
    JSON.stringify({ users: { dave: { groups: ['sudo'] } }, files: { '/srv/x': bad } }),
  );
  image().watch();
  const flags = [`--vcluster=${name()}`, '--rollout=1', '--healthy-for=1s', '--wait'];
  const { stdout, stderr } = await attempt('commit', '-f', image().at('/run/bad.json'), ...flags);
  expect(stdout + stderr).toContain('reverted on 1 of 1');
  await image().stop();
  await applies({ users: { dave: { uid: 2050 } } });
  expect(on('id -Gn dave')).toBe('dave sudo');
  await applies({ users: { dave: { uid: 2050, groups: ['sudo'] } } });
  await commit({ users: { dave: { uid: 2051, groups: ['sudo'] } } });
  await ends('apply', 1);
  expect(on('id -Gn dave')).toBe('dave sudo');
});

it('an exclusive group has only the members that any declaration names', async () => {
  on('useradd --groups sudo dave; useradd --groups sudo erin');
  const before = accounts();
  const undo = await applies({
    unix_groups: { sudo: { members: ['erin'], exclusive: true } },
    users: { guest: { groups: ['sudo'] }, other: { group: 'sudo' } },
  });
  expect(on('getent group sudo')).toBe('sudo:x:27:erin,guest');
  on('usermod --append --groups sudo daemon; useradd --gid sudo third');
  expect(await ends('diff', 1)).toContain('the group sudo also has daemon, third');
  expect(await ends('apply', 1)).toContain('sudo is the primary group of third');
  on('userdel third');
  await undo();
  expect(accounts().replaceAll('erin,dave', 'dave,erin')).toBe(before);
});

it('a password follows its secret, shows nowhere, and has an undo', async () => {
  on('echo root:image | chpasswd');
  const before = on('grep ^root: /etc/shadow');
  const [first = '', second = ''] = ['one', 'two'].map((word) => on(`openssl passwd -6 ${word}`));
  const hashOf = (user: string) => on(`grep ^${user}: /etc/shadow | cut -d: -f2`);
  const undo = await applies({ users: { root: { password: first }, guest: { password: first } } });
  expect([hashOf('root'), hashOf('guest')]).toEqual([first, first]);
  image().put('/run/hash', `${second}\r\n`);
  const shown = [
    await pact('set', 'users', 'root', '--password-from', image().at('/run/hash'), '--vcluster', name()),
  ];
  shown.push(await ends('apply', 0));
  expect([hashOf('root'), hashOf('guest')]).toEqual([second, first]);
  on('echo guest:manual | chpasswd');
  shown.push(
    await ends('diff', 1),
    await pact('show', /committed (\d+)/u.exec(shown.join())?.[1] ?? ''),
    await pact('log', '--vcluster', name()),
  );
  expect(shown.join()).toContain('the user guest has another password');
  expect(shown.join()).not.toMatch(/\$[6y]\$/u);
  expect(on(`grep -rlF '${second}' /etc/pact /run/pact-node | xargs stat -c %a | sort -u`)).toBe('600');
  await commit({ users: { root: { password_variable: 'open' } }, variables: { open: '*' } });
  expect(await ends('apply', 1)).toContain('the node has no secret variable open');
  expect(hashOf('root')).toBe(second);
  await undo();
  expect(on('grep ^root: /etc/shadow')).toBe(before);
});

it('on a hardened image, an account ages only while it has a password', async () => {
  on(
    'sed -i "s/^PASS_MAX_DAYS.*/PASS_MAX_DAYS 60/" /etc/login.defs; useradd -D -f 35; echo GROUPS=audio >>/etc/default/useradd',
  );
  await applies({ users: { guest: {} } });
  expect(on('chage --lastday 1 guest; su guest -c "id -Gn"')).toBe('guest');
  on('echo guest:word | chpasswd');
  await ends('apply', 0);
  expect(on('grep guest /etc/shadow | cut -d: -f5,7')).toBe('60:35');
  on('usermod --password "*" guest; chage --lastday 1 guest');
  await ends('apply', 0);
  expect(on('su guest -c "id -Gn"')).toBe('guest');
});

it('a new home directory comes before the paths in it', async () => {
  const own = { content: 'declared\n', owner: 'carol:carol' };
  const files = {
    '/home/carol/.ssh/config': own,
    '/home/carol/.profile': own,
    '/etc/skel/.site': { content: 'x' },
  };
  const undo = await applies({ users: { carol: { uid: 2003 } }, files });
  expect(on('cd /home/carol; stat -c "%U %a" . .ssh .bashrc .site; cat .profile')).toBe(
    'carol 700\ncarol 755\ncarol 644\ncarol 644\ndeclared',
  );
  await undo();
  expect(on('diff -r /etc/skel /home/carol')).toBe('Only in /home/carol: .site');
});

it('an exclusive group reports a member in a duplicate line, and an administrator', async () => {
  on("sed -i '1i sudo:x:27:daemon' /etc/group");
  await commit({ unix_groups: { sudo: { exclusive: true } } });
  expect(await ends('apply', 1)).toMatch(/Multiple entries|also has daemon/u);
  on('sed -i 1d /etc/group; gpasswd --administrators daemon sudo');
  expect(await ends('apply', 1)).toContain('daemon can add members to the group sudo');
  on("gpasswd --administrators '' sudo");
  await ends('apply', 0);
});

it('apply reports a file whose group an edit has removed', async () => {
  await applies({ files: { '/srv/own': { content: 'x', owner: 'root:audio' } } });
  await commit({ files: { '/etc/group': { lines: ['sound:x:29:'], replaces: '^audio:' } } });
  expect(await ends('apply', 1)).toContain('differs: files /srv/own');
});
