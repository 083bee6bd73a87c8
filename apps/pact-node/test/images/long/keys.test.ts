/** Declared SSH keys, judged by real logins. */
import { beforeEach, expect, it } from 'vitest';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import { PACT_NODE, run } from '../../../../../tests/system/node/image.ts';
import { debianWith, inside, installDebian } from '../debian.ts';

const { applies, commit, ends, image, name, pact } = declaring();
const debian = debianWith('openssh-server', 'openssh-client');
const on = (script: string) => inside(image(), script);
const [MAIN, FOLDER] = ['/etc/ssh/sshd_config', '/etc/ssh/sshd_config.d'];
const INCLUDE = `Include ${FOLDER}/*.conf\n`;
const SITE = 'AuthorizedKeysFile /etc/site/%u\n';
const putAll = (files: Readonly<Record<string, string>>) => {
  for (const [path, text] of Object.entries(files)) image().put(path, text);
};
const declared = () => ({ root: { ssh_keys: [image().read('/declared.pub')] } });

/**
 * Returns the keys with which root logs in. sshd serves one connection on a pipe, so it needs no network. The default key
 * exchange would take most of the time.
 */
const working = (options = '') =>
  on(`mkdir -p /run/sshd; for key in site declared; do
    ssh -F none -i /$key -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
      -o KexAlgorithms=curve25519-sha256 -o 'ProxyCommand=/usr/sbin/sshd -i -o UsePAM=no ${options}' root@node echo $key 2>/dev/null </dev/null
  done; rmdir /run/sshd`).replace('\n', ' ');

beforeEach(() => {
  installDebian(image(), debian);
  on(`rm -rf /run/sshd; for key in site declared; do ssh-keygen -q -t ed25519 -N '' -f /$key; done
    install -D -m 644 /site.pub /etc/site/root; install -D -m 644 /site.pub '/etc/sité keys/root'`);
});

it.each<[string, Record<string, string>]>([
  ['a later drop-in', { [`${FOLDER}/50-site.conf`]: 'authorizedkeysfile = /etc/site/%u\n' }],
  [
    'a nested, relative Include',
    { [`${FOLDER}/50.conf`]: 'Include site.conf\n', '/etc/ssh/site.conf': SITE },
  ],
  [
    'a second Include',
    { [MAIN]: `Include ${FOLDER}/*.conf /etc/ssh/site.conf\n`, '/etc/ssh/site.conf': SITE },
  ],
  ['a line with quotes', { [MAIN]: `${INCLUDE}"AuthorizedKeysFile" "/etc/sité keys/%u"\n` }],
])("the site's keys still log in if %s names their file", async (_, files) => {
  putAll(files);
  const undo = await applies({ users: declared() });
  expect(working()).toBe('site declared');
  await undo();
  expect(working()).toBe('site');
});

it('the drop-in follows a declared and a manual change of the setting, and adds nothing to "none"', async () => {
  on('install -D -m 600 /site.pub ~root/.ssh/authorized_keys');
  await applies({ users: declared(), files: { [MAIN]: { content: `${INCLUDE}AuthorizedKeysFile none\n` } } });
  expect(working()).toBe('declared');
  putAll({ [`${FOLDER}/50.conf`]: 'Include site.conf\n', '/etc/ssh/site.conf': SITE });
  expect(await ends('diff', 1)).toContain('00-pact-keys.conf');
  await ends('apply', 0);
  expect(working()).toBe('site declared');
});

it("an sshd without host keys gets the drop-in, also if it has only the vendor's configuration", async () => {
  image().put('/usr/etc/ssh/sshd_config', INCLUDE + SITE);
  on(`rm ${MAIN} /etc/ssh/ssh_host_*`);
  await applies({ users: declared() });
  on('ssh-keygen -A');
  expect(working('-f /usr/etc/ssh/sshd_config')).toBe('site declared');
});

it.each([
  [`${FOLDER}/00-ansible_system_role.conf`, '', `to AuthorizedKeysFile in line 1 of ${FOLDER}/00-ansible`],
  [`${FOLDER}/50.conf`, 'Match Group root\n', 'to "AuthorizedKeysFile /etc/site/%u" in its Match block'],
  [MAIN, 'Port 22\n', `to AuthorizedKeysFile in line 2 of ${MAIN}`],
])('the node reports that %s wins, and its advice works', async (path, start, advice) => {
  image().put(path, start + SITE);
  await commit({ users: declared() });
  expect(await ends('apply', 1)).toContain(`add /etc/ssh/pact-keys/%u ${advice}`);
  expect(working()).toBe('site');
  image().put(path, start + SITE.replace('\n', ' /etc/ssh/pact-keys/%u\n'));
  await ends('apply', 0);
  expect(working()).toBe('site declared');
});

it('the node reports other settings that keep a key out, unless one network is open', async () => {
  await commit({ users: declared() });
  for (const [text, reason] of [
    ['Port 22', 'set "AuthorizedKeysFile .ssh/authorized_keys .ssh/authorized_keys2 /etc/ssh/pact-keys/%u"'],
    [`${INCLUDE}Match Address 10.0.0.0/8\n${SITE}`, 'in its Match block'],
    [`${INCLUDE}PermitRootLogin no`, 'it has PermitRootLogin no'],
    [`${INCLUDE}AllowGroups adm`, 'it has AllowGroups without a group of the user'],
  ] as const) {
    image().put(MAIN, `${text}\n`);
    expect(await ends('apply', 1)).toContain(reason);
  }
  image().put(MAIN, `${INCLUDE}PermitRootLogin no\nMatch Address 10.0.0.0/8\nPermitRootLogin yes\n`);
  await ends('apply', 0);
});

it('an sshd that arrives in the same run gets the drop-in', async () => {
  on('mv /usr/sbin/sshd /srv/sshd');
  await applies({
    users: declared(),
    files: { '/usr/sbin/sshd': { link: '../../srv/sshd' }, [MAIN]: { content: INCLUDE + SITE } },
  });
  expect(working()).toBe('site declared');
});

it('the drop-in does not override a Match block that includes it', async () => {
  putAll({ [MAIN]: `Match User root\n${INCLUDE}Match User *\n${SITE}` });
  await commit({ users: declared() });
  expect(await ends('apply', 1)).toContain('sshd does not read the keys');
  expect(working()).toBe('site');
});

it('the drop-in stays as it is while sshd cannot answer', async () => {
  image().put(MAIN, INCLUDE + SITE);
  await applies({ users: declared() });
  image().put(MAIN, `${INCLUDE}NoSuchKeyword yes\n`);
  expect(await ends('apply', 1)).toMatch(/sshd -T has failed: .*NoSuchKeyword/u);
  image().put(MAIN, INCLUDE);
  expect(working()).toBe('site declared');
});

it("a dropped key is reported while it is in the user's own file, but not after a rollback or an unset", async () => {
  on('install -D -m 600 /declared.pub ~root/.ssh/authorized_keys');
  const own = on('echo ~root/.ssh/authorized_keys');
  await commit({ users: { root: {} } });
  const undoGrant = await applies({ users: declared() });
  await undoGrant();
  await applies({ users: declared() });
  await commit({ users: { root: {} } });
  for (const command of ['apply', 'diff'])
    expect(await ends(command, 1)).toContain(`still logs in: remove it from ${own}`);
  expect(working()).toBe('declared');
  await applies({ users: declared() });
  await pact('unset', 'users', 'root', '--vcluster', name());
  await ends('apply', 0);
  await applies({ users: declared() });
  await commit({ users: { root: {} } });
  await ends('apply', 1);
  await applies({ files: { [own]: { absent: true } } });
  expect(working()).toBe('');
});

it('a dropped key is found in a home that root cannot read, and an unreadable file is reported', async () => {
  await applies({ users: { ada: declared().root } });
  on('install -D -m 600 /declared.pub ~ada/.ssh/authorized_keys; chown -R ada ~ada');
  await commit({ users: { ada: {} } });
  // Without these capabilities, root has the same permissions as with root_squash.
  const squashed = ['--bounding-set=-dac_override,-dac_read_search', 'sh', PACT_NODE];
  const apply = () => run('setpriv', [...squashed, 'apply', '--root', image().root]);
  expect((await apply()).output).toContain('still logs in: remove it from /home/ada/.ssh/authorized_keys');
  await applies({ users: { ada: { locked: true } } });
  await commit({ users: { ada: { locked: false } } });
  expect((await apply()).output).toContain('still logs in');
  on('chmod 0 ~ada/.ssh');
  expect((await apply()).output).toMatch(/cannot check if the dropped key .*Permission denied/u);
  on('rm -r ~ada/.ssh');
  expect((await apply()).code).toBe(0);
});

it('the node reports that sshd without PAM refuses a locked password, and its advice works', async () => {
  putAll({ [`${FOLDER}/50.conf`]: 'UsePAM no\n' });
  on("usermod --password '!' root");
  await commit({ users: declared() });
  expect(await ends('apply', 1)).toContain("password is locked: run usermod --password '*' root");
  expect(working()).toBe('');
  on("usermod --password '*' root");
  await ends('apply', 0);
  expect(working()).toBe('declared');
});
