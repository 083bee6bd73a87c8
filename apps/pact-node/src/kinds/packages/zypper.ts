/** Packages with rpm and zypper. */
import { FILE } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { derivedFile } from '../../bundle/derived.ts';
import { say } from '../../messages.ts';
import { exists, listFolder, readLines, readText, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, type ProgramResult } from '../../system/programs.ts';
import { obsoletesIn, updatesOfZypper } from './listings.ts';
import {
  askManager,
  byVersion,
  isVersion,
  kernelsOn,
  LOCK_SECONDS,
  offersIn,
  outputOf,
  packagesIn,
  PlanError,
  runToTheEnd,
  withoutArchitecture,
  withScratchFile,
  type PackageWishes,
  type PlanLimits,
  type PackageManager,
} from './manager.ts';
import { changesOfZypper, solvablesIn } from './plans.ts';
import { keepingEdits, settleEdits } from './rpm-edits.ts';
import { rpm, scriptErrorsIn } from './rpm.ts';
import { onlyUpgrades } from './version-order.ts';

const INSTALL = [
  '--no-refresh',
  'install',
  '--name',
  '--oldpackage',
  '--no-recommends',
  '--auto-agree-with-licenses',
];
/** A plan shows what a change would remove. The transaction removes nothing else, also if another zypper has run since. */
const [PLAN, RUN] = [
  ['--dry-run', '--force-resolution'],
  ['--no-force-resolution', '--allow-downgrade', '--allow-arch-change', '--allow-vendor-change'],
] as const;

const commandOf = ({ root }: Host, ...args: readonly string[]): readonly string[] => [
  ...['env', `ZYPP_LOCK_TIMEOUT=${String(LOCK_SECONDS)}`, 'zypper', '--non-interactive'],
  ...(root === '' ? [] : ['--root', root]),
  ...args,
];
const unescaped = (text: string): string =>
  text.replaceAll(/&(\w+);/gu, (_, name: string) => ({ lt: '<', gt: '>', amp: '&' })[name] ?? '"');
const errorsIn = (xml: string): string =>
  unescaped(
    Array.from(
      xml.matchAll(/<message type="error">([^<]*)|<description>(Problem:[^<]*)/gu),
      ([, error, problem]) => error ?? problem,
    ).join(' '),
  ).slice(0, 600);

/** Returns each conflict with the wishes that zypper would give up for it. Its other solutions name further packages. */
const problemsIn = (xml: string): readonly string[] =>
  Array.from(
    xml.matchAll(/Problem: (?:(?!Problem: )[^<])*|(?<=<message type="error">)[^<]*/gu),
    ([problem]) => {
      const [conflict = '', ...solutions] = problem.split(/^ Solution \d+:/mu);
      return unescaped([conflict, ...(solutions.join('').match(/do not .*/gu) ?? [])].join(' '));
    },
  );

const lockOf = (names: readonly string[], ...fields: readonly string[]): string =>
  [
    '\ntype: package\nmatch_type: exact\ncase_sensitive: on',
    ...fields.slice(0, 1),
    ...names.map((name) => `solvable_name: ${withoutArchitecture(name)}`),
    ...fields.slice(1),
    '',
  ].join('\n');
const NOT_YET = 'install_status: not-installed';

const filesIn = (folder: string): readonly string[] =>
  (exists(folder) ? listFolder(folder) : []).toSorted().map((file) => `${folder}/${file}`);

/** zypper takes limits only as locks, and other locks only from another configuration. That one begins with the site's own. */
function askWithin(
  host: Host,
  { hidden = new Map(), kept = [] }: PlanLimits,
  args: readonly string[],
): Promise<ProgramResult> {
  const locks = [
    ...(kept.length === 0 ? [] : [lockOf(kept)]),
    ...[...hidden].flatMap(([name, versions]) =>
      versions.map((each) =>
        lockOf([name], NOT_YET, ...(each === ANY_VERSION ? [] : [`version: == ${each}`])),
      ),
    ),
  ];
  if (locks.length === 0) return askManager(host, commandOf(host, ...args));
  const folders = ['/usr/etc', '/etc'].map((etc) => `${host.root}${etc}/zypp`);
  const settings = [
    folders.flatMap((folder) => readText(`${folder}/zypp.conf`) ?? []).at(-1),
    ...folders.flatMap((folder) => filesIn(`${folder}/zypp.conf.d`)).map((path) => readText(path)),
  ].join('\n');
  return withScratchFile(host, [readText(`${host.root}/etc/zypp/locks`), ...locks].join('\n'), (path) =>
    withScratchFile(host, `${settings}\n[main]\nlocksfile.path=${path}\nlocksfile.apply=true\n`, (file) =>
      askManager(host, [`ZYPP_CONF=${file}`, ...commandOf(host, ...args)]),
    ),
  );
}

/** zypper has no command for these marks. */
const marksPath = ({ root }: Host): string => `${root}/var/lib/zypp/AutoInstalled`;
const REBOOT_NEEDED = 102;

/** The newest version comes first. */
async function search(host: Host, names: readonly string[]): Promise<ReturnType<typeof solvablesIn>> {
  const args = [
    '--xmlout',
    '--no-refresh',
    'search',
    '--details',
    '--match-exact',
    '--type',
    'package',
    '--',
  ];
  const { stdout } = await askManager(host, commandOf(host, ...args, ...names.map(withoutArchitecture)));
  return solvablesIn(stdout).filter(({ repository = '(' }) => !repository.startsWith('('));
}

async function argumentsFor(host: Host, name: string, versions: string): Promise<readonly string[]> {
  if (versions === ANY_VERSION) return [name];
  const offered = versions.endsWith('*')
    ? (await search(host, [name])).map(({ edition = '' }) => edition)
    : [];
  return versions
    .split(',')
    .map((version) => `${name}=${offered.find((each) => isVersion(version, each)) ?? version}`);
}

/** A lock can only compare versions, so a pattern or a list excludes the later ones. */
function otherThan(versions: string): string {
  const last = versions.split(',').toSorted(byVersion).at(-1) ?? '';
  return `${/[,*]/u.test(versions) ? '>' : '!='} ${last.replace(/[.-]?\*$/u, '.999999999')}`;
}

/** Returns the declared files that a repository names as its key. zypper's own option would also trust a key from the mirror. */
function declaredKeys({ root }: Host, { items }: Pick<Bundle, 'items'>): readonly string[] {
  const folder = `${root}/etc/zypp/repos.d`;
  const settings = listFolder(folder).flatMap((file) =>
    file.endsWith('.repo')
      ? (readText(`${folder}/${file}`)?.match(/^gpgkey *=.*(?:\r?\n[ \t].*)*/gmu) ?? [])
      : [],
  );
  const named = new Set(settings.join(' ').match(/(?<=file:\/*)\/[^\s,/][^\s,]*/gu));
  return FILE.all(items).flatMap(({ path }) => (named.has(path) && exists(root + path) ? path : []));
}

export const zypper: PackageManager = {
  ...rpm,

  repair: settleEdits,

  pins: (_, versions) => [
    derivedFile(
      '',
      '/etc/zypp/locks',
      [...versions].map(([name, version]) => lockOf([name], NOT_YET, `version: ${otherThan(version)}`)),
      true,
    ),
  ],

  async refresh(host, bundle) {
    for (const path of declaredKeys(host, bundle)) {
      const result = await askManager(host, ['rpm', `--root=${host.root}/`, '--import', host.root + path]);
      if (result.status !== 0) say(`cannot import the key ${path}: ${failureOf(result)}`);
    }
    return askManager(host, commandOf(host, '--quiet', 'refresh'));
  },

  /** A patch conflicts with the versions that lack its fix. */
  async updates(host, installed, bundle) {
    outputOf(await zypper.refresh(host, bundle));
    const ask = async (...args: readonly string[]): Promise<string> =>
      outputOf(await askManager(host, commandOf(host, '--no-refresh', ...args)));
    const packages = updatesOfZypper(await ask('--xmlout', 'list-updates', '--all'));
    const patches = updatesOfZypper(await ask('--xmlout', 'list-patches', '--all'));
    const needed = patches.flatMap(({ name = '', category, status }) =>
      category === 'security' && status !== 'applied' && status !== 'not-needed' ? name : [],
    );
    const details =
      needed.length === 0 ? '' : await ask('info', '--conflicts', '--type', 'patch', '--', ...needed);
    const fixes = Array.from(details.matchAll(/(\S+) < (\S+)$/gmu)).flatMap(([, key = '', version = '']) => {
      const found = installed.get(key);
      return found === undefined ? [] : { ...found, version };
    });
    const lacking = await onlyUpgrades(host, zypper, fixes);
    return {
      newer: new Map(packages.map(({ name, arch, edition = '' }) => [[name, arch].join('.'), edition])),
      insecure: patches.length === 0 ? undefined : new Set(lacking.map(({ name }) => name)),
    };
  },

  async upgrade(host, _, limits) {
    const args = [
      '--no-refresh',
      '--xmlout',
      'update',
      '--dry-run',
      '--no-recommends',
      '--auto-agree-with-licenses',
    ];
    const result = await askWithin(host, limits, args);
    if (result.stdout.includes('<install-summary')) return changesOfZypper(result.stdout);
    if (result.status !== 0) throw new Error(errorsIn(result.stdout) || failureOf(result));
    return new Map();
  },

  async replacedBy(host, arriving) {
    const names = [...arriving.keys()].map(withoutArchitecture);
    const command = commandOf(host, '--no-refresh', 'info', '--obsoletes', '--', ...names);
    return obsoletesIn(outputOf(await askManager(host, command)));
  },

  async sideBySide(host, installed) {
    const kernels = new Set((await kernelsOn(host, zypper, installed)).map(({ name }) => name));
    return packagesIn(installed).flatMap(({ name }) => (kernels.has(withoutArchitecture(name)) ? name : []));
  },

  cache: '/var/cache/zypp/packages',

  download: (host, packages, folder) =>
    askManager(
      host,
      commandOf(
        host,
        ...['--no-refresh', '--pkg-cache-dir', folder, 'download'],
        ...packages.map(({ name, version }) => `${name}=${version}`),
      ),
    ),

  tools: { restarts: 'zypper ps', reboot: 'zypper needs-rebooting' },

  async outdatedServices(host) {
    const output = outputOf(await askManager(host, commandOf(host, 'ps', '--print', '%s.service')));
    return output.match(/^\S+\.service$/gmu) ?? [];
  },

  /** zypper does not say for which package. */
  async rebootReasons(host) {
    const result = await askManager(host, commandOf(host, 'needs-rebooting'));
    outputOf(result, [0, REBOOT_NEEDED]);
    return result.status === 0 ? [] : ['core libraries or services'];
  },

  async rebootPackages(host) {
    const path = `${host.root}/etc/zypp/needreboot`;
    const lines = [path, ...filesIn(`${path}.d`)].flatMap(readLines).filter((line) => /^\w/u.test(line));
    const hints = [
      'installhint(reboot-needed)',
      ...lines.flatMap((line) => /(?<=^provides:)\S+/u.exec(line) ?? []),
    ];
    const query = [
      `--root=${host.root}/`,
      '--query',
      '--queryformat',
      '%{NAME}\\n',
      '--whatprovides',
      ...hints,
    ];
    return [...lines, ...((await host.programs.run('rpm', query)).stdout.match(/^\S+$/gmu) ?? [])];
  },

  async plan(
    host,
    wishes,
    installed,
    { isExact = false, files = new Map<string, string>(), ...limits } = {},
  ) {
    const argumentsOf = async (some: PackageWishes): Promise<readonly string[]> => {
      const args = [...files.values()];
      for (const [name, version] of some)
        if (version === NOT_INSTALLED) args.push(`-${installed.get(name)?.name ?? name}`);
        else if (!files.has(name)) args.push(...(await argumentsFor(host, name, version)));
      return args;
    };
    // A saved package was installed before, and only root can change its file.
    const install = ['--xmlout', ...INSTALL, ...(files.size === 0 ? [] : ['--allow-unsigned-rpm'])];
    const args = await argumentsOf(wishes);
    const { stdout, output } = await askWithin(host, limits, [...install, ...PLAN, '--', ...args]);
    // The status also reports a repository that zypper has skipped.
    if (!stdout.includes('<install-summary'))
      throw new PlanError(errorsIn(stdout) || output.slice(-300), problemsIn(stdout));
    const changes = changesOfZypper(stdout);
    const removals = [...changes].flatMap(([name, version]) => (version === NOT_INSTALLED ? `-${name}` : []));
    const exact = isExact
      ? await argumentsOf(changes)
      : [...args.filter((each) => !each.startsWith('-')), ...removals];
    return {
      changes,
      async run() {
        const command = commandOf(host, ...install, ...RUN, '--', ...exact);
        const log = await keepingEdits(host, changes, installed, () => runToTheEnd(host, command));
        return [errorsIn(log), ...scriptErrorsIn(log)].join(' ');
      },
    };
  },

  offered: async (host, names) =>
    offersIn((await search(host, names)).map(({ name = '', edition = '' }) => [name, edition])),

  async automatic(host) {
    const marked = new Set(readLines(marksPath(host)));
    return packagesIn(await rpm.installed(host)).flatMap(({ name }) =>
      marked.has(withoutArchitecture(name)) ? name : [],
    );
  },

  mark(host, names, isAutomatic) {
    const plain = names.map(withoutArchitecture);
    const others = readLines(marksPath(host)).filter((line) => !plain.includes(line));
    writeFile(marksPath(host), `${[...others, ...(isAutomatic ? plain : [])].join('\n')}\n`);
    return Promise.resolve();
  },
};
