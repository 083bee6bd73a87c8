import { expect, test } from 'vitest';
import { maskPasswords } from '@pact-journal/utilities';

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
])('hides the password in %s', (line) => {
  const withValue = (value: string): string => line.replaceAll(/(?<!@)@/gu, value);
  expect(maskPasswords(withValue('hunter2'))).toBe(withValue('***'));
});

test('keeps command lines without a password', () => {
  const line = 'mkdir -p /a; mysql -p db; passwd ann; grep token /etc/passwd; tool --password-file /k';
  expect(maskPasswords(line)).toBe(line);
});
