/** Changes packages in one transaction. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { readJson, writeDurably } from '../../system/files.ts';
import { failureOf } from '../../system/programs.ts';
import { goBack, versionIn, type PastTransaction } from './history.ts';
import {
  byVersion,
  differenceFrom,
  isAmong,
  withoutArchitecture,
  type InstalledPackage,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { installedOn, managerOf } from './managers.ts';
import { declaredPackages, PackagePlanner } from './planner.ts';
import { noteScriptFailures } from './scripts.ts';

/** About this many nodes begin to download per second. */
const NODES_PER_SECOND = 50;
const SPREAD_SECONDS_MAX = 600;
const HISTORY_MAX = 200;

const historyPath = ({ state }: Scene['host']): string => `${state}/packages.json`;
export const historyOf = (host: Scene['host']): readonly PastTransaction[] =>
  (readJson(historyPath(host)) ?? []) as PastTransaction[];
export const saveHistory = (host: Scene['host'], history: readonly PastTransaction[]): void =>
  writeDurably(historyPath(host), JSON.stringify(history.slice(-HISTORY_MAX)));

/** Returns a sentence to append to a failure, or an empty text. The other repositories can still have the packages. */
export async function refreshInTurn(host: Scene['host'], bundle: Bundle): Promise<string> {
  const { peers = 0 } = bundle.header;
  const seconds = Math.random() * Math.min(peers / NODES_PER_SECOND, SPREAD_SECONDS_MAX);
  if (seconds > 5) say(`packages wait ${seconds.toFixed(0)} s, to spread the load on the mirror`);
  host.noteDelay?.('packages wait for the mirror');
  await host.clock.sleep(seconds);
  const result = await managerOf(host).refresh(host, bundle);
  host.noteDelay?.('packages are downloaded and installed');
  if (result.status === 0) return '';
  const failure = `the refresh of the repositories has failed: ${failureOf(result).slice(-300)}`;
  say(failure);
  return `. Before that, ${failure}`;
}

/** Returns the errors of the manager. */
export async function runPlan(
  host: Scene['host'],
  { plan, wishes }: PackagePlanner,
  before: InstalledPackages,
): Promise<string> {
  if (plan === undefined) return '';
  const errors = await plan.run();
  noteScriptFailures(host, {
    names: [...wishes.keys()],
    errors,
    before,
    after: await managerOf(host).installed(host),
  });
  return errors;
}

/** The manager has nothing to do for a package whose only problem is a failed script. */
function needsChange(version: string, found: InstalledPackage | undefined): boolean {
  const difference = differenceFrom(version, found);
  return difference !== undefined && difference !== found?.failure;
}

/** Adds the versions that the repositories have to the refusal of another one. */
export async function explain(
  host: Scene['host'],
  { refusals }: PackagePlanner,
  wishes: PackageWishes,
  refresh: string,
): Promise<void> {
  const refused = [...wishes].filter(([name, version]) => version !== NOT_INSTALLED && refusals.has(name));
  const pinned = refused.flatMap(([name, version]) => (version === ANY_VERSION ? [] : name));
  const offered = pinned.length === 0 ? [] : [...(await managerOf(host).offered(host, pinned))];
  for (const [name, version] of refused) {
    const start = `${withoutArchitecture(name)} `;
    const versions = offered.flatMap((each) => (each.startsWith(start) ? each.slice(start.length) : []));
    const isMissing = versions.length > 0 && !versions.some((each) => isAmong(version, each));
    const newest = versions.toSorted(byVersion).slice(-5).join(', ');
    const refusal = (refusals.get(name) ?? '').replace(/[.\s]+$/u, '');
    refusals.set(name, `${refusal}${isMissing ? `. The repositories have ${newest}` : ''}${refresh}`);
  }
}

/** Returns what it has tried to change, and the errors of the manager. */
export async function runTransaction(
  scene: Scene,
  observed: InstalledPackages,
  wished: readonly PackageWishes[],
): Promise<
  Pick<PackagePlanner, 'refusals' | 'needed'> & { readonly changes: PackageWishes; readonly errors: string }
> {
  const { host, bundle, state } = scene;
  const [manager, declared] = [managerOf(host), declaredPackages(bundle)];
  const arriving = wished.flatMap((group) => [...group]).filter(([, version]) => version !== NOT_INSTALLED);
  const refresh = arriving.length > 0 ? await refreshInTurn(host, bundle) : '';
  await manager.repair?.(host);
  // Only the lists tell whether a foreign package is enough.
  const installed = arriving.some(([name]) => observed.has(`${name}.*`))
    ? await installedOn(host, bundle, state.originals)
    : observed;
  const planner = new PackagePlanner(declared, installed, (wishes) => manager.plan(host, wishes, installed));
  const groups = wished
    .map(
      (group) => new Map([...group].filter(([name, version]) => needsChange(version, installed.get(name)))),
    )
    .filter(({ size }) => size > 0);
  const all = new Map(groups.flatMap((group) => [...group]));
  const past = historyOf(host);
  const isFree = (name: string, version: string): boolean =>
    !all.has(withoutArchitecture(name)) &&
    [undefined, version !== NOT_INSTALLED && ANY_VERSION].includes(declared.get(withoutArchitecture(name)));
  const formerFor = (wishes: PackageWishes): PackageWishes =>
    new Map(
      [...goBack(past, wishes, installed).former].filter(
        ([name, version]) => isFree(name, version) && version !== versionIn(installed, name),
      ),
    );
  // A package can need the former versions of others.
  if (formerFor(all).size > 0) await planner.add([new Map([...formerFor(all), ...all])], new Map());
  if (planner.plan === undefined) {
    planner.refusals.clear();
    planner.needed.clear();
    await planner.add(groups, new Map([...formerFor(all), ...all]));
    await planner.add(
      Array.from(formerFor(planner.wishes), (wish) => new Map([wish])),
      formerFor(planner.wishes),
    );
  }

  await explain(host, planner, all, refresh);
  const wishes = new Map([...all].filter(([name]) => planner.wishes.has(name)));
  const changeOf = ([name, to]: readonly [string, string]): PastTransaction['causes'][number] => [
    name,
    versionIn(installed, name),
    to,
  ];
  const changes = planner.plan?.changes ?? new Map<string, string>();
  const left = [...planner.needed]
    .filter((name) => all.has(name))
    .map((name) => [installed.get(name)?.name ?? name, NOT_INSTALLED, versionIn(installed, name)] as const);
  const others = [...changes].filter(
    ([name, to]) =>
      to !== NOT_INSTALLED && !planner.wishes.has(name) && !wishes.has(withoutArchitecture(name)),
  );
  const history = [
    ...goBack(past, wishes, installed).history,
    { causes: [...wishes].map(changeOf), others: others.map(changeOf) },
    { causes: [], others: left },
  ];
  saveHistory(host, history);
  return {
    changes,
    refusals: planner.refusals,
    needed: planner.needed,
    errors: await runPlan(host, planner, installed),
  };
}
