/** The ports on which the main process of a service listens. A user's job can be in the same unit, and does not count. */
import { readlinkSync } from 'node:fs';
import { ifReadable, listFolder, readText } from '@pact-journal/host-capture/internal/readers';
import { cached } from '../scene.ts';
import { isRunning, showUnits, type UnitFacts } from '../units/systemd.ts';
import { INTENDED, lost, STARTING, type SignReading, type Sign } from './sign.ts';
import { ageOf, daemons } from './units.ts';

interface Listener {
  /** Such as `tcp/22`. */
  readonly port: string;
  readonly socket: string;
  /** Other machines can reach it. */
  readonly isOpen: boolean;
}

/** A service can take this long to open its port. */
const START_SECONDS = 60;
/** The states of /proc/net: LISTEN, and for UDP, not connected. */
const TABLES = { tcp: '0A', tcp6: '0A', udp: '07', udp6: '07' };
const LOOPBACK = /^(?:\w{6}7F|0{24}01000000|0{16}FFFF0000\w{6}7F)$/u;

/** The kernel chooses ports at random from this number on. */
const firstRandomPort = cached(({ host }: SignReading) =>
  Number.parseInt(readText(`${host.kernel.proc}/sys/net/ipv4/ip_local_port_range`) ?? '32768', 10),
);
const numberOf = (port: string): number => Number(port.slice('tcp/'.length));

/** RPC chooses reserved ports for UDP, and a DHCP client ends with its lease. A wide range can contain fixed ports for TCP. */
function isFleeting(reading: SignReading, port: string): boolean {
  const [number, first] = [numberOf(port), firstRandomPort(reading)];
  return port.startsWith('udp')
    ? number >= first || number === 68 || (number > 514 && number < 1_024)
    : number >= Math.max(first, 32_768);
}

const listeners = cached(({ host }: SignReading): readonly Listener[] =>
  Object.entries(TABLES).flatMap(([table, listening]) =>
    (readText(`${host.kernel.proc}/net/${table}`) ?? '').split('\n').flatMap((line) => {
      const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/ +/u);
      const [address = '', hexadecimal = ''] = local.split(':');
      const port = `${table.slice(0, 3)}/${String(Number.parseInt(hexadecimal, 16))}`;
      return state === listening
        ? { port, socket: `socket:[${inode}]`, isOpen: !LOOPBACK.test(address) }
        : [];
    }),
  ),
);

const targetOf = (link: string): string | undefined => ifReadable(() => readlinkSync(link));

function listenersOf(
  reading: SignReading,
  { MainPID }: UnitFacts,
): readonly (Listener & { readonly link: string })[] {
  const folder = `${reading.host.kernel.proc}/${MainPID}/fd`;
  const links = listFolder(folder).map((name) => `${folder}/${name}`);
  const files = new Map(links.map((link) => [targetOf(link), link]));
  return listeners(reading).flatMap((each) => {
    const link = files.get(each.socket);
    return link === undefined ? [] : { ...each, link };
  });
}

interface Port {
  readonly unit: string;
  readonly isOpen: boolean;
  /** The descriptor of the service in /proc, and its target. */
  readonly link?: string;
  readonly socket?: string;
}

export const portSign: Sign<Port> = {
  stamp: () => undefined,
  words: (port) => [`a service listened on ${port}`, 'does not'],
  async record(reading) {
    const found = (await daemons(reading)).flatMap((unit) =>
      listenersOf(reading, unit)
        .filter(({ port }) => !isFleeting(reading, port))
        .map(({ port, ...rest }) => [port, { unit: unit.Id, ...rest }] as const),
    );
    return new Map(found.toSorted(([, a], [, b]) => Number(a.isOpen) - Number(b.isOpen)));
  },
  async check(reading, port, before, all) {
    // The kernel walks through all its connections to fill the tables.
    if (before.link !== undefined && targetOf(before.link) === before.socket) return undefined;
    const present = listeners(reading).filter((each) => each.port === port);
    if (present.some(({ isOpen }) => isOpen || !before.isOpen)) return undefined;
    if (present.length > 0) return lost(`${before.unit} listens only on the loopback address`);
    const unit = (await showUnits(reading.host, [before.unit]))(before.unit);
    // The sign of the unit reports that.
    if (!isRunning(unit))
      return unit.ActiveState === 'activating' && unit.NRestarts === '0' ? STARTING : INTENDED;
    const others = listenersOf(reading, unit).filter((each) => !all.includes(each.port));
    const canBeRandom = (each: string): boolean =>
      each.startsWith('tcp') && numberOf(each) >= firstRandomPort(reading);
    if (canBeRandom(port) && others.some((each) => canBeRandom(each.port))) return INTENDED;
    const other = others.find((each) => !isFleeting(reading, each.port));
    if (other !== undefined) return lost(`${before.unit} listens on ${other.port}`);
    return ageOf(reading, unit) < START_SECONDS ? STARTING : lost(`${before.unit} has not opened it`);
  },
};
