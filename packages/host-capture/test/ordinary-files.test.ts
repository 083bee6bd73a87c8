/** The usual files of PAM, NSS, sudo and Slurm are no secrets. */
import { expect, test } from 'vitest';
import { signOfSecret } from '../src/secrets/secret-file.ts';

test.each([
  ['/etc/nsswitch.conf', 'passwd: slurm files sss'],
  ['/etc/nsswitch.conf', 'passwd:     mymachines [NOTFOUND=return] files\nshadow: files'],
  ['/etc/nsswitch.conf', 'passwd:\tcache'],
  [
    '/etc/pam.d/password-auth',
    'auth sufficient pam_unix.so nullok try_first_pass\nauth sufficient pam_sss.so forward_pass',
  ],
  ['/etc/pam.d/system-auth', 'password sufficient pam_unix.so sha512 shadow use_authtok use_first_pass'],
  ['/etc/pam.d/system-auth', 'account required pam_slurm_adopt.so'],
  ['/etc/pam.d/common-auth', '@include common-site'],
  ['/etc/pam.d/login', '-password optional pam_gnome_keyring.so use_authtok\npassword substack system-auth'],
  ['/etc/sudoers', '%wheel ALL=(ALL) NOPASSWD: ALL\nDefaults rootpw\nDefaults !rootpw, insults'],
  ['/etc/sudoers.d/90-nopasswd', 'ops ALL = NOPASSWD:SETENV: /bin/kill, PASSWD: ALL'],
  ['/etc/sudoers.d/help', 'help ALL=(root) /usr/bin/passwd alice\nCmnd_Alias PW = /usr/bin/passwd, /bin/su'],
  ['/etc/security/passwdqc.conf', 'min=disabled,24,11,8,7\npassphrase=3\nmax=72'],
  [
    '/etc/slurm/slurm.conf',
    'AuthType=auth/munge\nAuthAltParameters=jwt_key=/etc/slurm/jwt.key\nCredType=cred/munge',
  ],
  [
    '/etc/slurm/slurm.conf',
    'AccountingStoragePass=/var/run/munge/munge.socket.2\nLaunchParameters=enable_nss_slurm',
  ],
  [
    '/etc/ssh/sshd_config',
    'PasswordAuthentication no\nPermitRootLogin prohibit-password\nAuthenticationMethods publickey,password publickey',
  ],
  [
    '/etc/sssd/conf.d/site.conf',
    '[domain/site]\ncache_credentials = True\nldap_default_authtok_type = password',
  ],
])('%s with %j is no secret', (path, text) => {
  expect(signOfSecret(path, Buffer.from(`${text}\n`))).toBeUndefined();
});

test.each([
  ['/etc/app.yaml', 'user: a\npasswd: hunter2', 'line 2'],
  ['/etc/pam.d/db', '#%PAM-1.0\nauth required pam_mysql.so user=pam passwd=hunter2', 'line 2'],
  ['/etc/slurm/slurmdbd.conf', `${'DebugLevel=info\n'.repeat(5000)}StoragePass=hunter2`, 'line 5001'],
  ['/etc/app.conf', 'a\nb\n$6$saltsalt$0123456789abcdef0123', 'line 3'],
  ['/etc/munge/munge.key', 'abc', 'its name'],
])('%s is a secret', (path, text, sign) => {
  expect(signOfSecret(path, Buffer.from(`${text}\n`))).toBe(sign);
});
