import { expect, test } from 'vitest';
import { maskPasswords } from '@pact-journal/utilities/internal/text';

test.each([
  'tool --password=@ -v',
  'tool --db-password @ -v',
  'PGPASSWORD=@ psql; export AWS_SECRET_ACCESS_KEY=@',
  'git clone https://ann:@@git.example.org/x',
  'curl -H "Authorization: Bearer @" -u ann:@ https://example.org',
  'sshpass -p @ ssh -p 22 n1',
  'ipmitool -H bmc1 -U admin -P @ power status',
  'mysqldump -u root -p@ slurm',
  "echo 'root:@' | chpasswd",
  'echo root:@ | /usr/sbin/chpasswd',
  'echo start; id; echo @ | passwd --stdin ann',
  'echo "@" | sudo -S id',
  'printf @ | kinit ann',
  'chpasswd <<< @',
  'usermod -p @ ann',
  'ipmitool user set password 2 @',
  'ipmipower -h bmc1 -p @ --stat',
  'ldapsearch -x -w @',
  'echo StoragePass=@ >>slurmdbd.conf',
])('hides the password in %s', (line) => {
  const withValue = (value: string): string => line.replaceAll(/(?<!@)@/gu, value);
  expect(maskPasswords(withValue('hunter2'))).toBe(withValue('***'));
});

test('hides a password in escaped quotes', () => {
  expect(maskPasswords(String.raw`sh -c "tool --password=\"a b\""`)).toBe('sh -c "tool --password=***"');
});

test.each([
  String.raw`a\&b\;c\ d\'e`,
  String.raw`"a\"b c"`,
  String.raw`$'a \'b'`,
  String.raw`'a'\''b c'`,
  `'a'"'"'b c'`,
  String.raw`'\''a b'\''`,
  `'"'"'a b'"'"'`,
])('hides all of the escaped password %s', (value) => {
  expect(maskPasswords(`tool --password=${value} --token  ${value} 'next'`)).toBe(
    "tool --password=*** --token  *** 'next'",
  );
});

test('keeps command lines without a password', () => {
  const line = 'mkdir -p /a; mysql -p db; passwd ann; grep token /etc/passwd; tool --password-file /k';
  expect(maskPasswords(line)).toBe(line);
});
