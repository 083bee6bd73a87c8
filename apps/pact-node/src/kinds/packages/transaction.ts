/** Changes packages in one transaction. */
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { writeDurably } from '../../system/files.ts';
import { failureOf } from '../../system/programs.ts';
import { goBack, versionIn, type PastTransaction } from './history.ts';
import {
  byVersion,
  differenceFrom,
  isAmong,
  versionsIn,
  withoutArchitecture,
  type InstalledPackage,
  type InstalledPackages,
  type PackageWishes,
} from './manager.ts';
import { installedOn, managerOf } from './managers.ts';
import { declaredPackages, oneByOne, PackagePlanner } from './planner.ts';
import { readRecord } from './records.ts';
import { noteScriptFailures } from './scripts.ts';

/** About this many nodes begin to download per second. */
const NODES_PER_SECOND = 50;
const SPREAD_SECONDS_MAX = 600;
const HISTORY_MAX = 200;

const historyPath = ({ state }: Scene['host']): string => `${state}/packages.json`;
export const historyOf = (host: Scene['host']): readonly PastTransaction[] =>
  readRecord<readonly PastTransaction[]>(historyPath(host), Array.isArray) ?? [];
export const saveHistory = (host: Scene['host'], history: readonly PastTransaction[]): void =>
  writeDurably(historyPath(host), JSON.stringify(history.slice(-HISTORY_MAX)));

/** Returns why the refresh has failed, or an empty text. The other repositories can still have the packages. */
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
  return failure;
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

/** Returns the text of each refusal. If a version is missing, it names the versions that the repositories have. */
export async function explain(
  host: Scene['host'],
  { refusals }: PackagePlanner,
  wishes: PackageWishes,
  refresh: string,
): Promise<ReadonlyMap<string, string>> {
  const texts = new Map(Array.from(refusals, ([name, { text }]) => [name, text]));
  const refused = [...wishes].filter(([name, version]) => version !== NOT_INSTALLED && refusals.has(name));
  const pinned = refused.flatMap(([name, version]) => (version === ANY_VERSION ? [] : name));
  const offers =
    pinned.length === 0 ? new Map<string, string[]>() : await managerOf(host).offered(host, pinned);
  const earlier = refresh === '' ? '' : `. Before that, ${refresh}`;
  for (const [name, version] of refused) {
    const versions = versionsIn(offers, name);
    const isMissing = versions.length > 0 && !versions.some((each) => isAmong(version, each));
    const newest = versions.toSorted(byVersion).slice(-5).join(', ');
    const refusal = (texts.get(name) ?? '').replace(/[.\s]+$/u, '');
    texts.set(name, `${refusal}${isMissing ? `. The repositories have ${newest}` : ''}${earlier}`);
  }
  return texts;
}

/** Two groups can be refused only because they conflict with each other, so each refused one gets a plan alone. */
async function addGroups(
  planner: PackagePlanner,
  groups: readonly PackageWishes[],
  former: PackageWishes,
): Promise<void> {
  const refused = await planner.add(groups, { former });
  for (const group of groups.length > 1 ? refused : []) await planner.add([group], { former });
}

interface TransactionResult {
  /** What it has tried to change. */
  readonly changes: PackageWishes;
  /** By the names of the wishes. */
  readonly refusals: ReadonlyMap<string, string>;
  /** The packages that stay after the end of their declaration, because a declared one needs them. */
  readonly needed: ReadonlySet<string>;
  /** The errors of the manager. */
  readonly errors: string;
}

export async function runTransaction(
  scene: Scene,
  observed: InstalledPackages,
  wished: readonly PackageWishes[],
): Promise<TransactionResult> {
  const { host, bundle, state } = scene;
  const [manager, declared] = [managerOf(host), declaredPackages(bundle)];
  const arriving = wished.flatMap((group) => [...group]).filter(([, version]) => version !== NOT_INSTALLED);
  const refresh = arriving.length > 0 ? await refreshInTurn(host, bundle) : '';
  await manager.repair?.(host);
  // Only the lists tell whether a foreign package is enough.
  const installed = arriving.some(([name]) => observed.has(`${name}.*`))
    ? await installedOn(host, bundle, state.originals)
    : observed;
  const planner = new PackagePlanner(declared, installed, async (wishes, kept) => {
    // Naming a package would mark it as manual, so the kept ones only show which wishes are in the way.
    if (kept.length > 0) await manager.plan(host, wishes, installed, { kept });
    return manager.plan(host, wishes, installed);
  });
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
  const withFormer = new Map([...formerFor(all), ...all]);
  if (formerFor(all).size > 0) await planner.add([withFormer], { former: new Map() });
  if (planner.plan === undefined) {
    planner.refusals.clear();
    await addGroups(planner, groups, withFormer);
    await addGroups(planner, oneByOne(formerFor(planner.wishes)), formerFor(planner.wishes));
  }

  const needed = [...planner.refusals].flatMap(([name, { displaced = [] }]) => {
    const isEnded = all.get(name) === NOT_INSTALLED && !declared.has(withoutArchitecture(name));
    return isEnded && displaced.some((other) => declared.has(other)) ? name : [];
  });
  const refusals = await explain(host, planner, all, refresh);
  const wishes = new Map([...all].filter(([name]) => planner.wishes.has(name)));
  const changeOf = ([name, to]: readonly [string, string]): PastTransaction['causes'][number] => [
    name,
    versionIn(installed, name),
    to,
  ];
  const { changes } = planner;
  const left = needed.map(
    (name) => [installed.get(name)?.name ?? name, NOT_INSTALLED, versionIn(installed, name)] as const,
  );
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
    refusals,
    needed: new Set(needed),
    errors: await runPlan(host, planner, installed),
  };
}
