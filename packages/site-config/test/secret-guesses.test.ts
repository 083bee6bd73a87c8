/** The import and the check of templates judge values, and not only the words in their names. */
import { expect, test } from 'vitest';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';
import { NewFiles } from '../src/input/new-files.ts';

function omissionsOf(variable: string): readonly string[] {
  const omitted = new Omissions();
  readSource({ name: 'hosts', text: `a:\n  hosts: {n1: }\n  vars:\n    ${variable}\n` }, omitted);
  return omitted.lists.map(([reason]) => reason);
}

test.each([
  'os_auth_lockout_time: 600',
  'os_auth_root_ttys: [console, tty1]',
  'os_auth_uid_max: 60000',
  'os_auth_pw_remember: 5',
  'os_passwd_perms: {owner: root, group: root, mode: "0644"}',
  'PasswordHistorySize: 24',
  'sshd_authenticationmethods: publickey',
  'ssh_host_keys_owner: root',
  'nginx_server_tokens: "off"',
  'update_password: always',
  'password_hash: sha512',
  'passwd_complexity_option: minclass',
  'passwd_quality_root_value: enforce_for_root',
  'password_characters: ascii_letters,digits',
  'strict_host_key_checking: ask',
  'debugger_idekey: EDITOR',
  'ca_key_country: CH',
  'tls_ciphers: "HIGH:!PSK:!RC4"',
  'preferences: [{package: vim, pin: release a=stable}]',
  'upstream_key_id: 9DC858229FC7DD38854AE2D88D81803C0EBFCD88',
  'token_ttl: 87600h',
  'num_tokens: 256',
  'tls_key: ldap.key',
  'ssh_key: ~/.ssh/id_ed25519',
  'repo_gpgkey: https://download.example/linux/gpg',
  'apt_key_id: 9DC858229FC7DD38854AE2D88D81803C0EBFCD88',
  'credentials: {}',
  'ssh_keys: [{user: ada, key: ssh-ed25519 AAAAC3Nz}]',
  'tuning: [{key: vm.swappiness, value: 10}]',
  'sysctl: {net.ipv4.ipfrag_secret_interval: 600}',
  'mounts: [{path: /vault, src: "nas:/vault"}]',
])('the import keeps %s', (variable) => {
  expect(omissionsOf(variable)).toEqual([]);
});

test.each([
  'db_password: changeme',
  'db_password: 600',
  'db_password: ./3_ZPuF8Fx@3-Fw',
  'db_password_prod: swordfish',
  'db_password_prod: 123456',
  'DbPassWord: swordfish',
  'root_password_hash: a2d6bae8',
  'munge_key_b64: YWJj',
  'luks_keys: [swordfish]',
  'snmp_community_ro: public',
  'sim_pin: 1234',
  'override_key: swordfish',
  'password_quality_sample: Winter2024',
  'password_quality_db_password: swordfish',
  'tls_options: "HIGH:!PSK:!RC4 psk=swordfish"',
  'upstream_key: swordfish',
  'vault_db: swordfish',
  'vault_db_host: db1',
  'secret_id: swordfish',
  'token_name: x7Kq2Lm9Zp4Rt8Vw',
  'smb_password_domain: Winter2024',
  'token_repo: 0b5c2f6e-41d7-4c8a-9e53-aaaaaaaaaaaa',
  'slack_token_url: https://hooks.example/T0/x7Kq2Lm9Zp4Rt8Vw',
  'auth_url: https://login.example/?t=abc',
  'auth_options: -u ada:swordfish',
  'auth_admin: hunter2',
  'basic_auth_users: {ada: swordfish}',
  'passwords: {host: swordfish}',
  'api_tokens: {swordfish: true}',
  'password_policy: {admin_password: swordfish}',
  'env: [{key: password, value: swordfish}]',
  'ssh_keys: [{key: ssh-ed25519 AAAAC3Nz, passphrase: swordfish}]',
  'peers: [{name: a, key: swordfish}]',
  'sysctl: {net.ipv6.conf.all.stable_secret: "2001:db8::7"}',
])('the import leaves out %s', (variable) => {
  expect(omissionsOf(variable)).toEqual(['passwords and other secrets']);
});

async function isStoredAsSecret(template: string, allowSecret: boolean): Promise<boolean | undefined> {
  const files = new NewFiles({ allowSecret });
  files.take([template], { path: '/etc/app.conf', template: true });
  const [file] = await files.checked({ missingContents: (hashes) => Promise.resolve(hashes) });
  return file?.secret;
}

test.each([
  'cache_credentials = {{ variables.sssd_cache_credentials }}',
  'password = "{{ variables.db.password | default: "" -}}"',
])('%s can be public, because its variable is checked', async (template) => {
  expect(await isStoredAsSecret(template, false)).toBe(false);
  expect(await isStoredAsSecret(template, true)).toBe(true);
});

test.each([
  'password = {{ variables.x }}',
  'password = {{ variables.db_password }}hunter2',
  'password = {{ variables.db_password }}{{ variables.x }}',
  'password = {{ variables.db_password | default: "hunter2" }}',
  'password = {{ variables.db_password | default: variables.x }}',
  'password = {{ variables.db_password }}\ntoken = hunter2',
])('%j is refused', async (template) => {
  await expect(isStoredAsSecret(template, false)).rejects.toMatchObject({ code: 'looksSecret' });
});
