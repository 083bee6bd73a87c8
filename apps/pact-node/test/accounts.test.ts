/** What the node concludes from the files of its accounts. */
import { expect, test } from 'vitest';
import { rowsOf } from '../src/kinds/accounts/database.ts';
import { sideDoorOf } from '../src/kinds/accounts/members.ts';
import { refuseIfItCanBeRemote } from '../src/kinds/accounts/name-services.ts';
import { bundleOf, file } from './engine/changes.ts';
import { modelHost } from './model-host.ts';

test.each([
  ['/etc/nsswitch.conf', 'passwd: files winbind', true],
  ['/etc/nsswitch.conf', 'passwd: files [NOTFOUND=continue] vas4', true],
  ['/etc/nsswitch.conf', 'passwd: compat\npasswd_compat: ldap', true],
  ['/etc/sssd/conf.d/site.conf', '', true],
  ['/etc/nsswitch.conf', 'passwd: slurm sss files systemd # winbind\nnetgroup: nis', false],
])(
  'a new account needs an ID if a present or declared file names a directory: %s, %j',
  (path, text, needsId) => {
    for (const scene of [
      { host: modelHost({ [path]: text }), bundle: bundleOf(1) },
      { host: modelHost({}), bundle: bundleOf(1, [file(path, text)]) },
    ]) {
      const attempt = expect(() => refuseIfItCanBeRemote(scene, 'uid'));
      if (needsId) attempt.toThrow('needs a uid');
      else attempt.not.toThrow();
    }
  },
);

test('the first line of a group counts, with the members of all its lines', () => {
  const host = modelHost({ '/etc/group': 'sudo:x:27:eve\nsudo:x:28:ada\n' });
  expect(rowsOf(host, 'group').get('sudo')).toEqual(['sudo', 'x', '27', 'eve,ada']);
});

test.each([
  ['sudo:!:root:ada', '', /^$/u],
  ['sudo:!:eve:ada', '', /eve can add members/u],
  ['sudo:!::ada,eve', '', /lets eve join/u],
  ['sudo:$6$hash::ada', '', /has a password/u],
  ['sudo:*::ada', 'wheel:x:27:eve', /wheel has the ID of sudo/u],
])('an exclusive group has no other way in: %s %s', (shadow, other, message) => {
  const host = modelHost({ '/etc/group': `sudo:x:27:ada\n${other}`, '/etc/gshadow': shadow });
  expect(sideDoorOf(host, 'sudo', ['ada']) ?? '').toMatch(message);
});
