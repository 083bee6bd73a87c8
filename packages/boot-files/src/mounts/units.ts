/** Writes the units and links that systemd-fstab-generator writes for the same line: see systemd.mount(5). */
import {
  CHECK_OPTION,
  escapePath,
  isDevice,
  unitNamed,
  type FstabLine,
} from '@pact-journal/journal-state/internal/items';
import { UNIT_FOLDER } from '../kinds/services.ts';
import { section, type SectionValues } from '../sections.ts';
import { linkTo, textFile, type SystemFile } from '../system-file.ts';
import { commandLine, literal } from './quoting.ts';

/** The first file is the unit of the mount itself. */
export type Units = readonly [SystemFile, ...(readonly SystemFile[])];

const DEVICE_TIMEOUT = ['x-systemd.device-timeout', 'comment=systemd.device-timeout'];

const unitFile = (name: string, sections: Readonly<Record<string, SectionValues>>): SystemFile =>
  textFile(
    `${UNIT_FOLDER}/${name}`,
    Object.entries(sections).flatMap(([title, values]) => section(title, values)),
  );

const linkFrom = (other: string, how: 'wants' | 'requires', name: string): SystemFile =>
  linkTo(`../${name}`, `${UNIT_FOLDER}/${other}.${how}/${name}`);

const startedAtBoot = (mount: FstabLine, name: string): SystemFile =>
  linkFrom(mount.target, mount.mayFail ? 'wants' : 'requires', name);

const optionsOf = (options: readonly string[]): string | undefined =>
  ['', 'defaults'].includes(options.join()) ? undefined : literal(options.join());

const blockDevice = ({ what }: FstabLine): readonly string[] =>
  what.startsWith('/dev/') ? [`blockdev@${escapePath(what)}.target`] : [];

export function mountUnits(mount: FstabLine): Units {
  const { what, where, type } = mount;
  const name = `${escapePath(where)}.mount`;
  const named = (option: string): readonly string[] => mount.valuesOf(`x-systemd.${option}`).map(unitNamed);
  const check = mount.has(CHECK_OPTION) && isDevice(what) ? [`systemd-fsck@${escapePath(what)}.service`] : [];
  const options = mount.options.filter(
    (option) =>
      option !== CHECK_OPTION && !DEVICE_TIMEOUT.some((timeout) => option.startsWith(`${timeout}=`)),
  );
  const unit = unitFile(name, {
    Unit: {
      Requires: [...named('requires'), ...check],
      Wants: named('wants'),
      After: [...named('requires'), ...named('wants'), ...named('after'), ...check, ...blockDevice(mount)],
      Before: [...named('before'), ...(mount.mayFail ? [] : [mount.target])],
      RequiresMountsFor: mount.valuesOf('x-systemd.requires-mounts-for').map(literal),
    },
    Mount: {
      What: literal(what),
      Where: literal(where),
      Type: type === '' ? undefined : literal(type),
      Options: optionsOf([...options, ...(mount.isRemote && !mount.has('_netdev') ? ['_netdev'] : [])]),
      TimeoutSec: mount.valuesOf('x-systemd.mount-timeout').slice(-1),
      ReadWriteOnly: mount.has('x-systemd.rw-only') ? 'yes' : undefined,
    },
  });
  return [unit, ...starters(mount, name), ...deviceFiles(mount, name), ...growFiles(mount, name)];
}

function starters(mount: FstabLine, name: string): readonly SystemFile[] {
  if (mount.isAutomount) {
    const automount = `${escapePath(mount.where)}.automount`;
    const TimeoutIdleSec = mount.valuesOf('x-systemd.idle-timeout').slice(-1);
    return [
      unitFile(automount, { Automount: { Where: literal(mount.where), TimeoutIdleSec } }),
      startedAtBoot(mount, automount),
    ];
  }
  const links = [
    ...mount.valuesOf('x-systemd.wanted-by').map((other) => linkFrom(unitNamed(other), 'wants', name)),
    ...mount.valuesOf('x-systemd.required-by').map((other) => linkFrom(unitNamed(other), 'requires', name)),
  ];
  return links.length > 0 || mount.has('noauto', 'auto') ? links : [startedAtBoot(mount, name)];
}

export function swapUnits(swap: FstabLine): Units {
  const name = `${escapePath(swap.what)}.swap`;
  return [
    unitFile(name, {
      Unit: { After: blockDevice(swap) },
      Swap: { What: literal(swap.what), Options: optionsOf(swap.options) },
    }),
    ...(swap.has('noauto', 'auto') ? [] : [startedAtBoot(swap, name)]),
    ...deviceFiles(swap, name),
  ];
}

/** systemd-remount-fs does this for the image's fstab, and reads no other file. */
export function remountUnits({ where, options }: FstabLine): Units {
  const name = `pact-remount-${escapePath(where)}.service`;
  const order = {
    Before: 'local-fs-pre.target local-fs.target shutdown.target',
    Wants: 'local-fs-pre.target',
  };
  const command = commandLine('/bin/mount', '-o', ['remount', ...options].join(), where);
  return [
    oneShot(name, `Remount ${literal(where)}`, order, command),
    linkFrom('local-fs.target', 'wants', name),
  ];
}

function oneShot(name: string, Description: string, order: SectionValues, ExecStart: string): SystemFile {
  return unitFile(name, {
    Unit: { Description, DefaultDependencies: 'no', Conflicts: 'shutdown.target', ...order },
    Service: { Type: 'oneshot', RemainAfterExit: 'yes', ExecStart, TimeoutSec: 0 },
  });
}

function deviceFiles(mount: FstabLine, name: string): readonly SystemFile[] {
  if (!isDevice(mount.what)) return [];
  const dropIn = (file: string, Unit: SectionValues): SystemFile =>
    unitFile(`${escapePath(mount.what)}.device.d/50-${file}.conf`, { Unit });
  const timeouts = mount.valuesOf(...DEVICE_TIMEOUT).slice(-1);
  const network = { After: 'network-online.target network.target', Wants: 'network-online.target' };
  return [
    ...timeouts.map((JobRunningTimeoutSec) => dropIn('device-timeout', { JobRunningTimeoutSec })),
    ...(mount.has('_netdev') && mount.type !== 'swap' ? [dropIn('netdev-dependencies', network)] : []),
    ...(mount.has('x-systemd.makefs') && mount.type !== '' ? formatFiles(mount, name) : []),
  ];
}

/** systemd-makefs does not touch a device that has a file system. */
function formatFiles({ what, type }: FstabLine, name: string): readonly SystemFile[] {
  const isSwap = type === 'swap';
  const service = `systemd-${isSwap ? 'mkswap' : 'makefs'}@${escapePath(what)}.service`;
  const Before = ['shutdown.target', ...(isSwap ? [] : ['systemd-fsck@%i.service']), name];
  const command = commandLine('/lib/systemd/systemd-makefs', type, what);
  return [
    oneShot(service, 'Format %f', { BindsTo: '%i.device', After: '%i.device', Before }, command),
    linkFrom(name, 'requires', service),
  ];
}

function growFiles(mount: FstabLine, name: string): readonly SystemFile[] {
  if (!mount.has('x-systemd.growfs')) return [];
  const service = `systemd-growfs@${escapePath(mount.where)}.service`;
  const order = {
    BindsTo: '%i.mount',
    After: 'systemd-repart.service %i.mount',
    Before: ['shutdown.target', mount.target],
  };
  const command = commandLine('/lib/systemd/systemd-growfs', mount.where);
  return [oneShot(service, 'Grow %f', order, command), linkFrom(name, 'wants', service)];
}
