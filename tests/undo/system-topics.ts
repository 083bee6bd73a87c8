/** Changes of accounts, packages and paths of the image, and files with checks and commands. */
import { hash } from 'node:crypto';
import { pick } from '../chaos/random.ts';
import type { TestPackage } from '../support/packages.ts';
import type { DeclaredFile, Edit, Topic } from './declaration.ts';

/** The image has version 1 of `stock` and its library. */
export const PACKAGES: readonly TestPackage[] = [
  ...['1', '2'].flatMap((version) => [
    { name: 'libstock', version },
    { name: 'stock', version, needs: `libstock = ${version}` },
    { name: 'extra', version, needs: 'libextra', files: { '/etc/extra.conf': `${version}\n` } },
  ]),
  { name: 'libextra', version: '1' },
  { name: 'extra', version: '0', files: { '/DEBIAN/postinst': '#!/bin/sh\nexit 1\n' } },
];

const KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`;
/** Stands for a program such as newaliases, which derives one file from another. */
const COMPILE = ['sh', '-c', 'rm -f /srv/compiled; [ ! -e /srv/source ] || cp /srv/source /srv/compiled'];
const CHECK = ['grep', '-q', '^good', '%s'];

export const having = (path: string, file: DeclaredFile, text: string, where = path): Edit => ({
  files: { [path]: file },
  effects: { [`content ${where}`]: hash('md5', text) },
});

export const SYSTEM_TOPICS: Readonly<Record<string, Topic>> = {
  accounts(random, serial) {
    const shell = pick(random, ['/bin/sh', '/bin/bash']);
    const guest = { uid: 4001, home: '/tmp', shell };
    return pick<Edit>(random, [
      {
        users: { guest: { ...guest, groups: ['sudo'], ssh_keys: [`${KEY} ${serial}`] } },
        effects: { 'user guest': `4001:4001::/tmp:${shell}`, 'group sudo': '27:guest', 'shadow guest': '*:' },
      },
      {
        users: { guest: { ...guest, locked: true } },
        effects: { 'group sudo': '27:', 'shadow guest': '*:1', 'file /etc/ssh/pact-keys/guest': undefined },
      },
      {
        users: { games: { shell, groups: ['audio'] } },
        effects: { 'user games': `5:60:games:/usr/games:${shell}`, 'group audio': '29:games' },
      },
      { users: { games: { absent: true } }, effects: { 'user games': undefined } },
      {
        unix_groups: { lab: { gid: 10_000 + serial, members: ['daemon'] } },
        effects: { 'group lab': `${10_000 + serial}:daemon` },
      },
      { users: { mail: { uid: 980 } }, quality: 'bad' },
    ]);
  },

  sysusers(random, serial) {
    const member = pick(random, ['vendor', 'daemon']);
    return {
      files: {
        '/etc/sysusers.d/vendor.conf': {
          content: `u vendor 4002 "${serial}" /tmp /bin/sh\nm ${member} video\n`,
        },
      },
      effects: { 'user vendor': `4002:4002:${serial}:/tmp:/bin/sh`, 'group video': `44:${member}` },
    };
  },

  packages(random) {
    const version = pick(random, ['1', '2']);
    return pick<Edit>(random, [
      {
        packages: { stock: version },
        effects: { 'package stock': `installed ${version}`, 'package libstock': `installed ${version}` },
      },
      { packages: { extra: version }, effects: { 'package extra': `installed ${version}` } },
      {
        packages: { extra: '2', stock: '2' },
        files: { '/etc/extra.conf': { content: 'declared\n' } },
        effects: { 'package extra': 'installed 2' },
      },
      { packages: { extra: pick(random, ['0', '9']) }, quality: 'bad' },
    ]);
  },

  commands: (random, serial) =>
    pick<Edit>(random, [
      having('/srv/source', { content: `${serial}\n`, run: COMPILE }, `${serial}\n`, '/srv/compiled'),
      having('/srv/source', { content: 'good\n', run: COMPILE, check: CHECK }, 'good\n', '/srv/compiled'),
      {
        files: { '/srv/script': { content: `#!/bin/sh\n: ${serial}\n`, mode: '0755', run: ['/srv/script'] } },
      },
      { files: { '/srv/source': { content: 'bad\n', run: COMPILE, check: CHECK } }, quality: 'bad' },
      {
        files: { '/srv/failing': { content: `${serial}\n`, run: ['test', '!', '-e', '/srv/failing'] } },
        quality: 'bad',
      },
    ]),

  tmpfiles: (random, serial) => ({
    files: {
      '/etc/tmpfiles.d/site.conf': {
        content: `d /srv/made/${serial} 1777\n${pick(random, ['z /srv/adjusted 0600 daemon', 'L /srv/made-link - - - - /tmp', `w /proc/sys/net/ipv4/tcp_retries2 - - - - 7`])}\n`,
      },
    },
    effects: { [`file /srv/made/${serial}`]: 'd 1777 0:0' },
  }),

  edits: (random, serial) =>
    pick<Edit>(random, [
      having('/srv/edited', { lines: [`b=${serial}`], replaces: ['^b='] }, `a=1\nb=${serial}\nc=1\n`),
      having('/srv/edited', { lines: ['d=1'], mode: '0600', owner: 'daemon:adm' }, 'a=1\nb=1\nc=1\nd=1\n'),
      having(
        '/srv/edited',
        { block: `${serial}\n` },
        `a=1\nb=1\nc=1\n# BEGIN pact-journal\n${serial}\n# END pact-journal\n`,
      ),
      { files: { '/srv/edited': { content: 'whole\n' } } },
      having('/srv/program', { mode: pick(random, ['0700', '4755']), owner: 'mail:users' }, 'image\n'),
      { files: { '/srv/spool': { link: `/shared/${serial}` } } },
    ]),

  purges: (random, serial) =>
    pick<Edit>(random, [
      {
        files: { '/srv/rules': { directory: true, mode: '0755', purge: true } },
        effects: { 'file /srv/rules/deep/file': undefined },
      },
      { files: { [`/srv/rules/${pick(random, ['file', 'new', 'deep/new'])}`]: { content: `${serial}\n` } } },
    ]),
};
