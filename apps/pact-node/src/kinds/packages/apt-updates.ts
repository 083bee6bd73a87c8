/** Updates with apt. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { exists, readLines } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { ProgramResult } from '../../system/programs.ts';
import {
  ask,
  describe,
  errorsIn,
  nativeOf,
  OPTIONS,
  pathInside,
  simulate,
  withHolds,
} from './apt-commands.ts';
import { hasLocalConffiles } from './conffiles.ts';
import { updatesOfApt } from './listings.ts';
import {
  outputOf,
  packagesIn,
  withoutArchitecture,
  type PackageWishes,
  type UpdateManager,
} from './manager.ts';
import { changesOfApt } from './plans.ts';
import { repack } from './repack.ts';

export const refreshApt = (host: Host): Promise<ProgramResult> =>
  ask(host, [
    'apt-get',
    ...OPTIONS,
    'update',
    '-o',
    'Acquire::Languages=none',
    '-o',
    'APT::Update::Error-Mode=any',
  ]);

async function replacedBy(
  host: Host,
  arriving: PackageWishes,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const records = await describe(
    host,
    Array.from(arriving, (wish) => wish.join('=')),
  );
  return new Map(records.map(({ name, replaces }) => [name, replaces]));
}

/** Returns the packages that a plan removes, although none of its packages declares that it replaces them. */
async function findUnreplaced(host: Host, changes: PackageWishes): Promise<readonly string[]> {
  const removed = [...changes].flatMap(([name, version]) => (version === NOT_INSTALLED ? name : []));
  if (removed.length === 0) return [];
  const arriving = new Map([...changes].filter(([name]) => !removed.includes(name)));
  const replaced = new Set([...(await replacedBy(host, arriving)).values()].flat());
  return removed.filter((name) => !replaced.has(withoutArchitecture(name)));
}

const needrestart = async (host: Host, ...options: readonly string[]): Promise<string> =>
  outputOf(await ask(host, ['needrestart', '-b', '-r', 'l', ...options]));

export const aptUpdates: UpdateManager = {
  async updates(host, installed) {
    outputOf(await refreshApt(host));
    const policy = async (names: readonly string[]): Promise<string> =>
      outputOf(await ask(host, ['apt-cache', ...OPTIONS, 'policy', '--', ...names]));
    return updatesOfApt(await policy([]), await policy(packagesIn(installed).map(({ name }) => name)));
  },

  /** Only `dist-upgrade` follows a replacement, but it also removes any package that is in the way. The next plan must keep those. */
  async upgrade(host, installed, limits) {
    const planOf = async (command: readonly string[], more: readonly string[]): Promise<PackageWishes> => {
      const staying = [...(limits.kept ?? []), ...more];
      const run = (options: readonly string[]): Promise<ProgramResult> =>
        simulate(
          host,
          [['apt-get', ...OPTIONS, ...options, ...command, '--no-install-recommends'], []],
          installed,
          { ...limits, kept: staying },
        );
      const first = await run([]);
      // apt 2.2 upgrades the dependencies of a named package anyway, and then fails. It respects holds, but must rebuild its cache for them.
      const { status, stdout, output } =
        first.status === 0 || staying.length === 0 ? first : await withHolds(host, staying, run);
      if (status !== 0) throw new Error(errorsIn(output));
      const changes = [...changesOfApt(stdout)];
      return new Map(changes.filter(([name, version]) => installed.get(name)?.versions[0] !== version));
    };
    const kept: string[] = [];
    for (
      let changes: PackageWishes | undefined = await planOf(['dist-upgrade'], kept);
      changes !== undefined;
    ) {
      const unreplaced = await findUnreplaced(host, changes);
      if (unreplaced.length === 0) return changes;
      if (unreplaced.some((name) => kept.includes(name))) break;
      kept.push(...unreplaced);
      changes = await planOf(['dist-upgrade'], kept).catch(() => undefined);
    }
    return planOf(['upgrade', '--with-new-pkgs'], []);
  },

  replacedBy,

  cache: '/var/cache/apt/archives',

  fileNames(host, { name, version }) {
    const [plain, architecture = nativeOf(host)] = name.split(':');
    return [architecture, 'all'].map(
      (each) => `${[plain, version.replace(/^\d+:/u, ''), each].join('_')}.deb`,
    );
  },

  fileCheck: () => ['sh', '-c', 'dpkg-deb --info "$0" && dpkg-deb --contents "$0"'],

  fileHeader: () => ['dpkg-deb', '--show', '--showformat=${Package}_${Version}_${Architecture}.deb'],

  download: (host, packages, folder) =>
    ask(host, [
      ...['env', `--chdir=${pathInside(host, folder)}`, 'apt-get', ...OPTIONS, 'download', '--'],
      ...packages.map(({ name, version }) => `${name}=${version}`),
    ]),

  repacker: { isInstalled: ({ root }) => exists(`${root}/usr/bin/dpkg-repack`), hasLocalConffiles, repack },

  tools: { restarts: 'needrestart', reboot: 'needrestart' },

  outdatedServices: async (host) =>
    (await needrestart(host, '-l')).match(/(?<=^NEEDRESTART-SVC: )\S+/gmu) ?? [],

  /** A package's script asks for a reboot with a file. Debian's microcode leaves the question to needrestart. */
  async rebootReasons(host) {
    const flag = `${host.root}/run/reboot-required`;
    const names = exists(flag) ? readLines(`${flag}.pkgs`) : undefined;
    const isOld =
      host.hasSystemd &&
      host.programs.has('needrestart') &&
      /^NEEDRESTART-UCSTA: 2$/mu.test(await needrestart(host, '-w'));
    return [
      ...(names?.length === 0 ? ['/run/reboot-required'] : (names ?? [])),
      ...(isOld ? ['microcode'] : []),
    ];
  },
};
