/** The mounts of the journal and of /etc/fstab that answer. Another process asks, so a mount that hangs cannot block this one. */
import { MOUNT } from '@pact-journal/boot-files/internal/protocol';
import { fstabFields, readText, unescapeOctal } from '@pact-journal/host-capture/internal/readers';
import { cached } from '../scene.ts';
import { readLines } from '../system/files.ts';
import {
  answersFor,
  CannotProbe,
  INTENDED,
  lastLineOf,
  lost,
  NO_ANSWER,
  TIMED_OUT,
  type Loss,
  type SignReading,
  type Sign,
} from './sign.ts';

interface Mounted {
  readonly source: string;
}

/** Has the uppermost mount of each mount point. */
export const mounted = cached(({ host }: SignReading): ReadonlyMap<string, Mounted> => {
  const rows = (readText(`${host.kernel.proc}/self/mounts`) ?? '')
    .split('\n')
    .map((line) => line.split(' ').map(unescapeOctal));
  return new Map(rows.map(([source = '', point = '']) => [point, { source }]));
});

/** Leaves out what is mounted on demand. */
const wantedPoints = cached(({ host, bundle }: SignReading): readonly string[] => [
  ...MOUNT.all(bundle.items).flatMap(({ printedWhere, unit }) =>
    unit?.endsWith('.mount') ? unescapeOctal(printedWhere) : [],
  ),
  ...readLines(`${host.root}/etc/fstab`)
    .map(fstabFields)
    .flatMap(([, point = '', , options = '']) =>
      point.startsWith('/') && !/noauto|automount/u.test(options) ? point.replace(/(.)\/+$/u, '$1') : [],
    ),
]);

async function ask({ host, timeoutMs }: SignReading, point: string): Promise<Loss | undefined> {
  const { status, output } = await host.programs.run('stat', ['--file-system', '--', point], { timeoutMs });
  if (status === 0) return undefined;
  return status === TIMED_OUT ? NO_ANSWER : { state: 'elsewhere', cause: lastLineOf(output) };
}

export const mountSign: Sign<true> = {
  stamp: ({ host }) => readText(`${host.kernel.proc}/self/mounts`),
  words: (point) => [`the mount ${point} answered`, 'does not'],
  record: (reading) =>
    answersFor(
      wantedPoints(reading).filter((point) => mounted(reading).has(point)),
      async (point) => {
        const loss = await ask(reading, point);
        return loss === undefined || new CannotProbe(loss.cause);
      },
    ),
  async check(reading, point) {
    // The item of a changed mount reports its own problems.
    if (!wantedPoints(reading).includes(point) || reading.changed.has(`mount ${point}`)) return INTENDED;
    return mounted(reading).has(point) ? ask(reading, point) : lost('it is not mounted');
  },
};
