/** A mount gets the units and links that systemd generates for the same line in an fstab. */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { CHECK_OPTION } from '@pact-journal/journal-state/internal/items';
import { needs } from '../../../../tests/support/programs.ts';
import { mountFiles } from '../../src/kinds/mounts.ts';
import { UNIT_FOLDER } from '../../src/kinds/services.ts';
import { GENERATOR_FILE } from '../../src/mounts/generator.ts';
import type { Item } from '../../src/system-file.ts';

const SOURCES = [
  ['LABEL=disk#', 'ext4'],
  ['UUID=0a1b-#', 'auto'],
  ['PARTLABEL="a/ü#"', 'xfs'],
  ['PARTUUID=77-#', 'ext4'],
  ['/dev/mapper/vg-#', 'xfs'],
  ['nas:/export/#', 'nfs'],
  ['nas:/export/#', 'nfs4'],
  ['10.0.0.1@o2ib:/s#', 'lustre'],
  ['tmpfs', 'tmpfs'],
  ['LABEL=swap#', 'swap'],
  ['/var/swap#', 'swap'],
] as const;

const OPTIONS = [
  'defaults',
  'nofail',
  'noauto',
  'noauto,auto,nofail,fail',
  'ro,size=90%',
  '_netdev',
  'bg,hard',
  'bg,fg',
  'bg,x-systemd.automount',
  'noauto,nofail,x-systemd.automount,x-systemd.idle-timeout=1min',
  'x-systemd.mount-timeout=5s,x-systemd.rw-only',
  'nofail,x-systemd.device-timeout=30',
  'x-systemd.requires=lnet.service,x-systemd.after=/dev/sdz,x-systemd.before=/other',
  'x-systemd.requires-mounts-for=/var/lib',
  'x-systemd.required-by=slurmd.service',
  'noauto,x-systemd.wanted-by=a.service,x-systemd.wanted-by=b.target',
  'x-systemd.growfs',
];

const LINES = [
  ...SOURCES.flatMap(([source, type]) => OPTIONS.map((options) => `${source} /mnt/# ${type} ${options}`)).map(
    (line, at) => line.replaceAll('#', String(at)),
  ),
  'LABEL=new /new xfs x-systemd.makefs',
  '/dev/sdy none swap x-systemd.makefs,pri=5',
  'LABEL=checked /checked ext4 defaults 0 2',
  'nodev /dev/hugepages1G hugetlbfs pagesize=1G',
  'tmpfs /run/jobs tmpfs mode=1777',
  '/srv/a /.hidden/a-b%ü none bind',
];

function itemOf(line: string): readonly [string, Item] {
  const [source = '', path = '', fs_type = '', given = '', , pass] = line.split(' ');
  const options = pass === undefined ? given : `${given},${CHECK_OPTION}`;
  return [path, { value: source, spec: { source, fs_type, options, read_only: false } }];
}

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'units-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function writeUnits(lines: readonly string[]): string {
  const folder = temporaryFolder();
  const { files, leftOut } = mountFiles(new Map(lines.map(itemOf)));
  expect(leftOut).toEqual([]);
  for (const { path, content } of files) {
    const file = join(folder, relative(UNIT_FOLDER, path));
    mkdirSync(dirname(file), { recursive: true });
    if ('link' in content) symlinkSync(content.link, file);
    else if (content instanceof Uint8Array) writeFileSync(file, content);
  }
  return folder;
}

/** In a container, the generator skips swap and devices. In these namespaces, it does not see one. */
function generateUnits(lines: readonly string[]): string {
  const [folder, fstab] = [temporaryFolder(), join(temporaryFolder(), 'fstab')];
  writeFileSync(fstab, lines.map((line) => `${line}\n`).join(''));
  const script =
    'mount -t tmpfs none /sys && mount -t tmpfs none /run && exec /lib/systemd/system-generators/systemd-fstab-generator "$0" "$0" "$0"';
  execFileSync('unshare', ['--map-root-user', '--mount', '--pid', '--fork', 'sh', '-c', script, folder], {
    env: {
      PATH: `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin`,
      container: '',
      SYSTEMD_FSTAB: fstab,
      SYSTEMD_PROC_CMDLINE: '',
    },
    stdio: 'pipe',
  });
  // This unit reads only the image's fstab.
  rmSync(join(folder, 'local-fs.target.wants/systemd-remount-fs.service'));
  return folder;
}

/** Returns the target of each link, and the settings of each file in a normal form. */
function unitsIn(folder: string): Readonly<Record<string, unknown>> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter(
    (each) => !each.isDirectory(),
  );
  return Object.fromEntries(
    entries.map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [
        relative(folder, path),
        entry.isFile() ? settingsIn(readFileSync(path, 'utf8')) : readlinkSync(path),
      ];
    }),
  );
}

function settingsIn(unit: string): readonly string[] {
  const settings = Array.from(unit.matchAll(/^(\w+)=(.*)$/gmu)).flatMap(([, key = '', value = '']) => {
    // Every remote mount gets `_netdev`, because older versions of systemd know fewer file systems.
    if (key === 'Options') return [`${key}=${value.replace(/(?:^defaults)?,?_netdev$/u, '')}`];
    return (/^(?:After|Before|Requires|Wants)$/u.test(key) ? value.split(' ') : [value]).map(
      (each) => `${key}=${each}`,
    );
  });
  return settings
    .filter((each) => !/^(?:Description=|Documentation=|SourcePath=|Options=$)/u.test(each))
    .sort();
}

it('systemd-fstab-generator writes the same units and links', (context) => {
  needs(context, 'systemctl', 'unshare');
  expect(unitsIn(writeUnits(LINES))).toEqual(unitsIn(generateUnits(LINES)));
});

it('a mount point behind a link gets the units that systemd-fstab-generator writes', (context) => {
  needs(context, 'systemctl', 'unshare');
  const site = temporaryFolder();
  mkdirSync(join(site, 'real dir'));
  const links = {
    relative: 'real dir',
    absolute: join(site, 'real dir/100%'),
    chain: 'relative/../new',
    auto: 'idle',
  };
  for (const [link, target] of Object.entries(links)) symlinkSync(target, join(site, link));
  const lines = [
    `tmpfs ${site}/relative/below tmpfs size=1%`,
    `tmpfs ${site}/absolute tmpfs nofail`,
    `tmpfs ${site}/chain tmpfs x-systemd.requires=a.service`,
    `nas:/export ${site}/auto nfs x-systemd.automount,x-systemd.idle-timeout=1min`,
  ];
  const early = temporaryFolder();
  const script = Buffer.from(GENERATOR_FILE.content as Uint8Array).toString();
  execFileSync('sh', ['-c', script.replace(`=${UNIT_FOLDER}\n`, `=${writeUnits(lines)}\n`), 'sh', '', early]);
  const mountsIn = (folder: string): unknown =>
    Object.entries(unitsIn(folder))
      .filter(([name]) => /^[^/]*mount$/u.test(name))
      .sort();
  expect(mountsIn(early)).toEqual(mountsIn(generateUnits(lines)));
  expect(mountsIn(early)).toHaveLength(5);
});

it('systemd-analyze has no objection to the units', (context) => {
  needs(context, 'systemd-analyze');
  // The machine need not have lnet.service.
  const lines = LINES.filter((line) => !line.includes('lnet'));
  const folder = writeUnits([...lines, 'tmpfs /dev/shm tmpfs size=90%', 'proc /proc proc hidepid=2']);
  const units = readdirSync(folder).filter((name) => /\.(?:mount|automount|swap|service)$/u.test(name));
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', '--', ...units], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
