/** Changes of files, sysctls and mounts. */
import { pick, type Random } from '../chaos/random.ts';
import type { Declaration, DeclaredFile, DeclaredMount, Edit, Topic } from './declaration.ts';

const tmpfs = (options: string): DeclaredMount => ({ source: 'tmpfs', type: 'tmpfs', options });

export const STANDING_PATHS: Declaration = {
  files: {
    '/srv/standing': { content: 'standing\n', mode: '0640', owner: 'daemon:adm' },
    '/srv/replaced': { content: 'standing\n' },
    '/srv/standing-link': { link: 'target' },
    '/srv/standing-folder': { directory: true, mode: '0750' },
    '/srv/standing-key': { content: 'standing key\n', secret: true },
    '/mnt/standing/file': { content: 'standing\n' },
  },
  kernel: { 'net.core.somaxconn': '1000' },
  mounts: { '/mnt/standing': tmpfs('nodev,size=1024k') },
};

const PATHS = [
  ...['file', 'private', 'replaced', 'standing', 'link', 'dangling', 'standing-link', 'new'],
  ...['folder/file', 'folder/new', 'new-folder/deep/one', 'new-folder/two', "it's a $name"],
];

const owner = (random: Random): NonNullable<DeclaredFile['owner']> =>
  pick(random, ['root:root', 'daemon:adm', 'mail:users'] as const);

const folder = (random: Random): DeclaredFile => ({
  directory: true,
  mode: pick(random, ['0755', '0700', '1777', '2770']),
  owner: owner(random),
});

const leaf = (random: Random, serial: number): DeclaredFile =>
  pick<DeclaredFile>(random, [
    { content: `${serial}\n` },
    { content: 'image\n', mode: '0600', owner: owner(random) },
    { content: `${serial}\n`, mode: pick(random, ['0440', '0755', '4755']), owner: owner(random) },
    { link: pick(random, ['target', '/srv/full', '/nowhere']) },
    { absent: true },
  ]);

export const PATH_TOPICS: Readonly<Record<string, Topic>> = {
  files: (random, serial) => ({
    files: Object.fromEntries(
      Array.from({ length: 5 }, () => [`/srv/${pick(random, PATHS)}`, leaf(random, serial)]),
    ),
  }),

  directories: (random) => ({
    files: {
      [`/srv/${pick(random, ['folder', 'standing-folder', 'new-folder', 'a/b/c', 'a'])}`]: folder(random),
    },
  }),

  // A node may refuse to replace a directory, or to put one in the place of a file.
  types: (random, serial) => ({
    quality: 'either',
    files: {
      [`/srv/${pick(random, ['shape', 'empty', 'full', 'new-shape'])}`]: pick(random, [
        folder(random),
        leaf(random, serial),
      ]),
    },
  }),

  secrets: (random, serial) => ({
    files: {
      [`/srv/${pick(random, ['standing-key', 'key', 'keys/key'])}`]: {
        content: `key ${serial}\n`,
        secret: true,
        owner: owner(random),
      },
    },
  }),

  // These belong to the container's own network.
  sysctls: (random, serial) =>
    pick<Edit>(random, [
      { kernel: { 'net.core.somaxconn': `${2000 + serial}` } },
      { kernel: { 'net.ipv4.tcp_keepalive_time': `${2000 + serial}`, 'net.core.somaxconn': '512' } },
      { kernel: { 'net.ipv4.ip_local_port_range': `${20_000 + serial} 60000` } },
      { kernel: { 'net.ipv4.tcp_fin_timeout': 'soon' }, quality: 'bad' },
      { kernel: { 'net.ipv4.no_such_key': '1' }, quality: 'bad' },
    ]),

  patterns: (random) => ({
    kernel: {
      [`net.ipv4.conf.${pick(random, ['*', '*', 'lo', 'eth0'])}.arp_ignore`]: pick(random, ['1', '2']),
    },
  }),

  mounts(random, serial) {
    const path = `/mnt/${pick(random, ['empty', 'covered', 'new/deep'])}`;
    const mounts = { [path]: tmpfs('nosuid,size=2048k') };
    const files = { [`${path}/${pick(random, ['file', 'below/file'])}`]: { content: `${serial}\n` } };
    return pick<Edit>(random, [
      { mounts },
      { mounts, files },
      { mounts, files },
      { files },
      { mounts: { ...mounts, [`${path}/inner`]: tmpfs('size=1024k') } },
      { mounts: { '/mnt/broken': tmpfs('nofail,size=much') }, quality: 'bad' },
    ]);
  },

  // A changed mount can need a reboot.
  'mount-options': (random) => ({
    quality: 'either',
    mounts: {
      '/mnt/standing': tmpfs(pick(random, ['nodev,size=4096k', 'nodev,noexec,size=1024k', 'nosuid,noatime'])),
    },
  }),

  'busy-mount': () => ({ mounts: { '/mnt/busy': tmpfs('size=1024k') }, busy: '/mnt/busy' }),
};
