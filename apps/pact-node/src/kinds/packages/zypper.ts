/** Packages with rpm and zypper. */
import { FILE } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { derivedFile } from '../../bundle/derived.ts';
import { say } from '../../messages.ts';
import { exists, listFolder, readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { failureOf } from '../../system/programs.ts';
import { updatesOfZypper } from './listings.ts';
import {
  askManager,
  byVersion,
  isVersion,
  kernelsOn,
  LOCK_SECONDS,
  outputOf,
  runToTheEnd,
  withoutArchitecture,
  type PackageManager,
} from './manager.ts';
import { changesOfZypper, solvablesIn } from './plans.ts';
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
const errorsIn = (xml: string): string =>
  Array.from(
    xml.matchAll(/<message type="error">([^<]*)|<description>(Problem:[^<]*)/gu),
    ([, error, problem]) => error ?? problem,
  )
    .join(' ')
    .replaceAll(/&(\w+);/gu, (_, name: string) => ({ lt: '<', gt: '>', amp: '&' })[name] ?? '"')
    .slice(0, 600);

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

  pins: (_, versions) => [
    derivedFile(
      '',
      '/etc/zypp/locks',
      [...versions].map(
        ([name, version]) =>
          `\ntype: package\nmatch_type: exact\ncase_sensitive: on\ninstall_status: not-installed\nsolvable_name: ${withoutArchitecture(name)}\nversion: ${otherThan(version)}\n`,
      ),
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
  async updates(host, installed) {
    const ask = async (...args: readonly string[]): Promise<string> =>
      outputOf(await askManager(host, commandOf(host, '--no-refresh', ...args)));
    const packages = updatesOfZypper(await ask('--xmlout', 'list-updates'));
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
    // Only a plan shows a renamed package. It has no summary if zypper finds a conflict, and `blocked` then names the packages.
    const { stdout } = await askManager(
      host,
      commandOf(host, '--no-refresh', '--xmlout', 'update', '--dry-run'),
    );
    const steps = stdout.includes('<to-remove>') ? [...changesOfZypper(stdout)] : [];
    const lacking = await onlyUpgrades(host, zypper, fixes);
    return {
      candidates: new Map(packages.map(({ name, arch, edition = '' }) => [[name, arch].join('.'), edition])),
      blocked: updatesOfZypper(await ask('--xmlout', 'list-updates', '--all')).map(({ name, arch }) =>
        [name, arch].join('.'),
      ),
      withheld: new Map(steps.filter(([, version]) => version === NOT_INSTALLED)),
      insecure: patches.length === 0 ? undefined : new Set(lacking.map(({ name }) => name)),
    };
  },

  async outdatedServices(host) {
    const { stdout } = await askManager(host, commandOf(host, 'ps', '--print', '%s.service'));
    return stdout.match(/^\S+\.service$/gmu) ?? [];
  },

  async plan(host, wishes, installed) {
    const args: string[] = [];
    for (const [name, version] of wishes)
      if (version !== NOT_INSTALLED) args.push(...(await argumentsFor(host, name, version)));
      else args.push(`-${installed.get(name)?.name ?? name}`);
    const install = (...rest: readonly string[]): readonly string[] =>
      commandOf(host, '--xmlout', ...INSTALL, ...rest);
    const { stdout, output } = await askManager(host, install(...PLAN, '--', ...args));
    // The status also reports a repository that zypper has skipped.
    if (!stdout.includes('<install-summary')) throw new Error(errorsIn(stdout) || output.slice(-300));
    const changes = changesOfZypper(stdout);
    const removals = [...changes].flatMap(([name, version]) => (version === NOT_INSTALLED ? `-${name}` : []));
    const exact = [...args.filter((each) => !each.startsWith('-')), ...removals];
    return {
      changes,
      async run() {
        const log = await runToTheEnd(host, install(...RUN, '--', ...exact));
        return [errorsIn(log), ...scriptErrorsIn(log)].join(' ');
      },
    };
  },

  /** A kernel stays installed next to its successor. */
  async offered(host, names) {
    const kernels = await kernelsOn(host, zypper, await rpm.installed(host));
    const stays = new Set(kernels.map(({ name, version }) => `${name} ${version}`));
    return new Set([
      ...stays,
      ...(await search(host, names)).map(({ name, edition }) => [name, edition].join(' ')),
    ]);
  },
};
