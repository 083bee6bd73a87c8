/** Changes packages in one transaction. */
import { PACKAGE, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { messageOf, say } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { readJson, writeDurably } from '../../system/files.ts';
import { failureOf } from '../../system/programs.ts';
import { goBack, versionIn, type PastTransaction } from './history.ts';
import {
  byVersion,
  differenceFrom,
  isAmong,
  withoutArchitecture,
  type InstalledPackages,
  type PackageManager,
  type PackageWishes,
} from './manager.ts';
import { installedOn } from './managers.ts';

type PackagePlan = Awaited<ReturnType<PackageManager['plan']>>;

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
export async function refreshInTurn(
  host: Scene['host'],
  manager: PackageManager,
  { peers = 0 }: BundleHeader,
): Promise<string> {
  const seconds = Math.random() * Math.min(peers / NODES_PER_SECOND, SPREAD_SECONDS_MAX);
  if (seconds > 5) say(`packages wait ${seconds.toFixed(0)} s, to spread the load on the mirror`);
  host.noteDelay?.('packages wait for the mirror');
  await host.clock.sleep(seconds);
  const result = await manager.refresh(host);
  host.noteDelay?.('packages are downloaded and installed');
  if (result.status === 0) return '';
  const failure = `the refresh of the repositories has failed: ${failureOf(result).slice(-300)}`;
  say(failure);
  return `. Before that, ${failure}`;
}

export class PackageTransaction {
  readonly #scene: Scene;
  readonly #manager: PackageManager;
  #installed: InstalledPackages;
  /** By the names without the architecture. */
  readonly #declared: PackageWishes;
  #wishes: PackageWishes = new Map();
  #plan: PackagePlan | undefined;
  /** By the names of the wishes. */
  readonly refusals = new Map<string, string>();
  /** The packages that stay after the end of their declaration, because a declared one needs them. */
  readonly needed = new Set<string>();

  constructor(scene: Scene, manager: PackageManager, installed: InstalledPackages) {
    this.#scene = scene;
    this.#manager = manager;
    this.#installed = installed;
    this.#declared = new Map(
      PACKAGE.all(scene.bundle.items).map(({ packageName, version }) => [
        withoutArchitecture(packageName),
        version,
      ]),
    );
  }

  /** Throws if the plan lacks a wish, or does something that no declaration allows. `former`: what can go with the wishes. */
  #check({ changes }: PackagePlan, wishes: PackageWishes, former: PackageWishes): void {
    const plain = (all: PackageWishes): PackageWishes =>
      new Map([...all].map(([name, version]) => [withoutArchitecture(name), version]));
    const planned = plain(changes);
    const allowed = new Set(
      [...new Map([...former, ...wishes])].flatMap(([name, version]) =>
        version === NOT_INSTALLED ? [name, this.#installed.get(name)?.name] : [],
      ),
    );
    // A name without an architecture means all of them to dnf, but only the native one to apt.
    const taken = [...changes].flatMap(([name, version]) => {
      const short = name.includes(':') ? name : withoutArchitecture(name);
      const isAllowed = (allowed.has(name) || allowed.has(short)) && short !== 'pact-node';
      return version === NOT_INSTALLED && !isAllowed ? short : [];
    });
    if (taken.length > 0)
      throw new Error(`that would remove other packages: ${taken.join(', ')}`, {
        cause: taken.map(withoutArchitecture),
      });
    for (const name of plain(wishes).keys())
      if (!planned.has(name)) throw new Error(`no repository has a package with the name ${name}`);
    for (const [name, version] of planned)
      if (!isAmong(this.#declared.get(name) ?? ANY_VERSION, version))
        throw new Error(`that would change the declared package ${name} to the version ${version}`);
  }

  /** Adds the groups that are possible. The wishes of one group stand or fall together. */
  async #add(groups: readonly PackageWishes[], former: PackageWishes): Promise<void> {
    if (groups.length === 0) return;
    const wishes = new Map([this.#wishes, ...groups].flatMap((group) => [...group]));
    try {
      const plan = await this.#manager.plan(this.#scene.host, wishes, this.#installed);
      this.#check(plan, wishes, former);
      [this.#wishes, this.#plan] = [wishes, plan];
    } catch (error) {
      const half = Math.floor(groups.length / 2);
      for (const part of half === 0 ? [] : [groups.slice(0, half), groups.slice(half)])
        await this.#add(part, former);
      const { cause } = error as { readonly cause?: readonly string[] };
      for (const [name, version] of half === 0 ? (groups[0] ?? []) : []) {
        this.refusals.set(name, messageOf(error));
        const isEnded = version === NOT_INSTALLED && !this.#declared.has(withoutArchitecture(name));
        if (isEnded && cause?.some((other) => this.#declared.has(other)) === true) this.needed.add(name);
      }
    }
  }

  /** Adds the versions that the repositories have to the refusal of another one. */
  async #explain(wishes: PackageWishes, refresh: string): Promise<void> {
    const refused = [...wishes].filter(
      ([name, version]) => version !== NOT_INSTALLED && this.refusals.has(name),
    );
    const pinned = refused.flatMap(([name, version]) => (version === ANY_VERSION ? [] : name));
    const offered = pinned.length === 0 ? [] : [...(await this.#manager.offered(this.#scene.host, pinned))];
    for (const [name, version] of refused) {
      const start = `${withoutArchitecture(name)} `;
      const versions = offered.flatMap((each) => (each.startsWith(start) ? each.slice(start.length) : []));
      const isMissing = versions.length > 0 && !versions.some((each) => isAmong(version, each));
      const newest = versions.toSorted(byVersion).slice(-5).join(', ');
      const refusal = (this.refusals.get(name) ?? '').replace(/[.\s]+$/u, '');
      this.refusals.set(name, `${refusal}${isMissing ? `. The repositories have ${newest}` : ''}${refresh}`);
    }
  }

  /** Returns what it has tried to change, and the errors of the manager. */
  async run(
    wished: readonly PackageWishes[],
  ): Promise<{ readonly changes: PackageWishes; readonly errors: string }> {
    const { host, bundle, state } = this.#scene;
    const arriving = wished.flatMap((group) => [...group]).filter(([, version]) => version !== NOT_INSTALLED);
    const refresh = arriving.length > 0 ? await refreshInTurn(host, this.#manager, bundle.header) : '';
    // Only the lists tell whether a foreign package is enough.
    if (arriving.some(([name]) => this.#installed.has(`${name}.*`)))
      this.#installed = await installedOn(host, bundle, state.originals);
    const installed = this.#installed;
    const groups = wished
      .map(
        (group) =>
          new Map([...group].filter(([name, version]) => differenceFrom(version, installed.get(name)))),
      )
      .filter(({ size }) => size > 0);
    const all = new Map(groups.flatMap((group) => [...group]));
    const past = historyOf(host);
    const isFree = (name: string, version: string): boolean =>
      !all.has(withoutArchitecture(name)) &&
      [undefined, version !== NOT_INSTALLED && ANY_VERSION].includes(
        this.#declared.get(withoutArchitecture(name)),
      );
    const formerFor = (wishes: PackageWishes): PackageWishes =>
      new Map(
        [...goBack(past, wishes, installed).former].filter(
          ([name, version]) => isFree(name, version) && version !== versionIn(installed, name),
        ),
      );
    // A package can need the former versions of others.
    if (formerFor(all).size > 0) await this.#add([new Map([...formerFor(all), ...all])], new Map());
    if (this.#plan === undefined) {
      this.refusals.clear();
      this.needed.clear();
      await this.#add(groups, new Map([...formerFor(all), ...all]));
      await this.#add(
        Array.from(formerFor(this.#wishes), (wish) => new Map([wish])),
        formerFor(this.#wishes),
      );
    }

    await this.#explain(all, refresh);
    const wishes = new Map([...all].filter(([name]) => this.#wishes.has(name)));
    const changeOf = ([name, to]: readonly [string, string]): PastTransaction['causes'][number] => [
      name,
      versionIn(installed, name),
      to,
    ];
    const changes = this.#plan?.changes ?? new Map<string, string>();
    const left = [...this.needed]
      .filter((name) => all.has(name))
      .map((name) => [installed.get(name)?.name ?? name, NOT_INSTALLED, versionIn(installed, name)] as const);
    const others = [...changes].filter(
      ([name, to]) =>
        to !== NOT_INSTALLED && !this.#wishes.has(name) && !wishes.has(withoutArchitecture(name)),
    );
    const history = [
      ...goBack(past, wishes, installed).history,
      { causes: [...wishes].map(changeOf), others: others.map(changeOf) },
      { causes: [], others: left },
    ];
    saveHistory(host, history);
    return { changes, errors: (await this.#plan?.run()) ?? '' };
  }
}
