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

test.each([
  'Licenses=ansys_token:50,matlab:10',
  'Licenses=ansys_token:50;abaqus_token:5',
  'Licenses    = ansys_token:50',
  'Licenses=matlab:{{ variables.matlab | default: 10 }},ansys_token:50',
  'sbatch --licenses="ansys_token:2|matlab:1" job.sh',
  'licenses = matlab,ansys_token:50',
  'Licenses=matlab:10,\\\n  ansys_token:50',
  `Licenses=${'a_long_name_of_a_token:50,'.repeat(4000)}last:1`,
  'NodeName=n[1-4] Gres=gpu:a100:4,token:no_consume:2K State=UNKNOWN',
  'NodeName=n1 Features=bigmem,secret State=UNKNOWN',
  'NodeName=n1 Feature="ib,token" Weight=1',
  'GresTypes=gpu,token # and more',
  'AccountingStorageTRES=gres/gpu,license/ansys_token',
  'PartitionName=a TRESBillingWeights="CPU=1.0,License/ansys_token=2.5"',
  'PartitionName=community Nodes=ALL',
  'Name=token Count=4',
  'sbatch -L ansys_token:2 --gres=token:1 job.sh',
  'community:x:1200:ann,bob',
  '10.0.0.9 token token.cluster',
])('the name in list %# is no secret, and hides none', (text) => {
  const signOf = (content: string): string | undefined =>
    signOfSecret('/etc/slurm/slurm.conf', Buffer.from(content));
  expect(signOf(`${text}\n`)).toBeUndefined();
  for (const gap of ['\n', ' ']) expect(signOf(`${text}${gap}StoragePass=1234\n`)).toBeDefined();
});

test.each([
  'token:123456',
  'license_token=123456',
  'License=token:abc123',
  'license token abc123',
  'Licenses=a:1,password=1234',
  'Name=token StoragePass=hunter2',
  'options=user:ann,password:1234',
  'postgres=user:ann,password:1234',
  'hosts=db:5432,password:1234',
  'ARGS=--password hunter2',
])('%s is still a secret', (text) => {
  expect(signOfSecret('/etc/app.conf', Buffer.from(`${text}\n`))).toBe('line 1');
});
