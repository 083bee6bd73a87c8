/** A word in a name raises the question of a secret, and the value answers it. */
import { expect, test } from 'vitest';
import { signOfSecret } from '../src/secrets/secret-file.ts';

const signOf = (path: string, text: string): string | undefined =>
  signOfSecret(path, Buffer.from(`${text}\n`));
const block = (kind: string): string => `-----BEGIN ${kind}-----\n\nmQENBFTC\n-----END ${kind}-----`;

test.each([
  ['/etc/nscd.conf', 'positive-time-to-live passwd 600\n\tmax-db-size\tpasswd\t33554432'],
  ['/etc/nginx/nginx.conf', 'location / { proxy_pass http://backend; }\nfastcgi_pass 127.0.0.1:9000;'],
  ['/etc/app.conf', 'use_password = 0\nupdate_password: always\npassword = sha512\ncredentials: {}'],
  ['/etc/app.conf', 'token = https://login.example/token\npassword = $db_password\nhttps://get.helm.sh'],
  ['/etc/app.conf', '# url = postgres://user:password@localhost/db'],
  ['/etc/yum.repos.d/mysql.repo', 'name=MySQL 8 Community Server'],
  ['/usr/share/pam-configs/ldap', 'Password:\n\t[success=end] pam_ldap.so use_authtok try_first_pass'],
  ['/etc/ops-keys', 'ada'],
  ['/etc/ops-keys', 'ada@example.org'],
  ['/etc/ops-keys', 'ada\nleaver'],
  ['/etc/cron.d/rotate-keys', '0 3 * * * root /usr/local/bin/rotate'],
  ['/etc/app/auth-method', 'ldap'],
  ['/etc/my.cnf', '[mysqld]\nport = 3306'],
  ['/etc/my.cnf', '[mysqld]\nwsrep_sst_auth = mysql:'],
  ['/etc/chrony.keys', '# This file has no keys yet.'],
  ['/etc/apt/keyrings/site.key', block('PGP PUBLIC KEY BLOCK')],
  ['/etc/ssh/ops.keys', 'ssh-ed25519 AAAAC3Nz ada\nssh-ed25519 AAAAC3Nb bob'],
  ['/var/lib/extrausers/passwd', 'ada:x:2001:2001::/home/ada:/bin/bash'],
  ['/usr/local/bin/check-passwd', '#!/bin/sh\npwck -r'],
  ['/etc/pact/variables/os_auth_lockout_time', '600'],
  ['/etc/pact/variables/os_auth_root_ttys', '["console","tty1"]'],
  ['/etc/pact/variables/os_passwd_perms', '{"owner":"root","mode":"0644"}'],
])('%s with %j is no secret', (path, text) => {
  expect(signOf(path, text)).toBeUndefined();
});

test.each([
  ['/etc/app.conf', 'password = hunter2'],
  ['/etc/app.conf', 'db_password: changeme'],
  ['/etc/app.conf', 'enable password 600'],
  ['/etc/app.conf', 'proxy_pass: hunter2'],
  ['/etc/app.conf', 'proxy_pass http://ada:hunter2@backend;'],
  ['/etc/app.conf', 'password = []x'],
  ['/etc/app.conf', 'token = https://hooks.example/T0/x7Kq2Lm9Zp4Rt8Vw'],
  ['/etc/app.conf', 'url = postgres://user:password@localhost/db'],
  ['/etc/app.conf', '# url = postgres://user:hunter2@localhost/db'],
  ['/etc/app.sh', 'if [ "$password" == "hunter2" ]; then'],
  ['/etc/ops-keys', 'x7Kq2Lm9Zp4Rt8Vw'],
  ['/etc/ops-keys', 'changeme'],
  ['/etc/ops-keys', 'hunter2'],
  ['/etc/api-keys', 'correct-horse-staple'],
  ['/etc/iscsi/iscsid.conf', 'node.session.auth.password_in = s3cretpassw0rd'],
  ['/usr/local/sbin/ipmi-passwd.sh', '#!/bin/sh\nipmitool user set password 2 Calvin123'],
  ['/etc/app/api-key', 'swordfish'],
  ['/etc/app/secret.txt', '1234'],
  ['/etc/munge/munge.key', '#x7Kq2Lm9'],
  ['/etc/my.cnf', '[client]\n#password = hunter2'],
  ['/etc/my.cnf', '[mysqld]\nwsrep_sst_auth = "sst:swordfish"'],
  ['/etc/ppp/chap-secrets', '# ada * swordfish *'],
  ['/etc/app.key', '# The old key was x7Kq2Lm9Zp4Rt8Vw'],
  ['/usr/local/bin/vault-passwd.sh', '#!/bin/sh\necho swordfish'],
  ['/usr/local/bin/vault-passwd.py', 'print("swordfish")'],
  ['/usr/local/bin/set-passwd.sh', 'NEW=x7Kq2Lm9Zp4Rt8Vw'],
  ['/etc/chrony.keys', '# The key of the site.\n1 swordfish'],
  ['/etc/ssl/private/node.pem', `${block('CERTIFICATE')}\nMIIEvQIBADAN`],
  ['/etc/postfix/sasl_passwd', '[mail.example]:587 ada:swordfish'],
  ['/etc/pact/variables/munge_key', 'abc'],
  ['/etc/pact/variables/redis_auth', 'swordfish'],
  ['/etc/pact/variables/basic_auth_users', '{"ada":"swordfish"}'],
  ['/etc/pact/variables/passwd_of_root', 'swordfish'],
])('%s with %j is a secret', (path, text) => {
  expect(signOf(path, text)).toBeDefined();
});
