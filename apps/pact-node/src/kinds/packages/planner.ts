/**
 * Asks the manager for one transaction, and checks that the declarations allow it. It changes nothing.
 *
 * If the manager refuses, its errors name the wishes that are in the way. These are left out, and the manager plans again. So the number of
 * plans depends on the length of a chain of dependencies, and not on the number of packages.
 */
import { PACKAGE } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { messageOf } from '../../messages.ts';
import {
  isAmong,
  PlanError,
  withoutArchitecture,
  type InstalledPackages,
  type PackagePlan,
  type PackageWishes,
} from './manager.ts';

/** By the names without the architecture. */
export const declaredPackages = ({ items }: Pick<Bundle, 'items'>): PackageWishes =>
  new Map(PACKAGE.all(items).map(({ packageName, version }) => [withoutArchitecture(packageName), version]));

export interface WishRefusal {
  readonly text: string;
  /** The packages that are the first cause, as the manager names them. */
  readonly obstacles: readonly string[];
  /** The packages that the wish would remove, without their architecture. */
  readonly displaced?: readonly string[] | undefined;
}

export interface PlanRules {
  /** The packages that can go with the wishes have the version `-` here. */
  readonly former: PackageWishes;
  /** Throws `UnwantedChanges` for further changes that are not allowed. */
  readonly check?: (changes: PackageWishes, wishes: PackageWishes) => Promise<void> | void;
  /** The packages that are already refused, and must stay as they are. */
  readonly fixed?: readonly string[];
}

/** The manager can run the plan, but it would change these packages too. */
export class UnwantedChanges extends PlanError {
  readonly names: readonly string[];

  constructor(message: string, names: readonly string[], displaced?: readonly string[]) {
    super(message, [], displaced);
    this.names = names;
  }
}

/** `kept`: the installed packages that must not change. */
type PlanSource = (wishes: PackageWishes, kept: readonly string[]) => Promise<PackagePlan>;

/** dnf and zypper name the repository after a package, as in `a-1-1.noarch from slurm` and `a-1-1.noarch[slurm]`. */
const REPOSITORY = /(?<=-[^-\s]+\.\w+)(?: from \S+|\[[^\]]*\])/gu;

/**
 * Returns the names that occur in a manager's text. rpm's managers append a version to each name, and dnf can append `.*` for
 * the architecture.
 */
function namedIn(text: string, names: Iterable<string>): readonly string[] {
  const words = new Set(
    text
      .replaceAll(REPOSITORY, '')
      .replaceAll('.*', '.any')
      .match(/\w(?:[\w+.:~^-]*[\w+])?/gu)
      ?.flatMap((word) => [withoutArchitecture(word), word.replace(/-[^-]+-[^-]+\.\w+$/u, '')]),
  );
  return [...names].filter((name) => words.has(withoutArchitecture(name)));
}

const merged = (groups: readonly PackageWishes[]): PackageWishes =>
  new Map(groups.flatMap((group) => [...group]));

export const oneByOne = (wishes: Iterable<readonly [string, string]>): readonly PackageWishes[] =>
  Array.from(wishes, (wish) => new Map([wish]));

export class PackagePlanner {
  readonly #declared: PackageWishes;
  readonly #installed: InstalledPackages;
  readonly #planOf: PlanSource;
  /** The wishes that are possible, and their plan. */
  wishes: PackageWishes = new Map();
  plan: PackagePlan | undefined;
  /** By the names of the wishes. */
  readonly refusals = new Map<string, WishRefusal>();

  constructor(declared: PackageWishes, installed: InstalledPackages, planOf: PlanSource) {
    this.#declared = declared;
    this.#installed = installed;
    this.#planOf = planOf;
  }

  get changes(): PackageWishes {
    return this.plan?.changes ?? new Map();
  }

  /** Throws if the plan lacks a wish, or does something that no declaration allows. */
  #check({ changes }: PackagePlan, wishes: PackageWishes, former: PackageWishes): void {
    const allowed = new Set(
      [...merged([former, wishes])].flatMap(([name, version]) =>
        version === NOT_INSTALLED ? [name, this.#installed.get(name)?.name] : [],
      ),
    );
    // A name without an architecture means all of them to dnf, but only the native one to apt.
    const shortOf = (name: string): string => (name.includes(':') ? name : withoutArchitecture(name));
    const taken = [...changes].flatMap(([name, version]) => {
      const isAllowed = (allowed.has(name) || allowed.has(shortOf(name))) && shortOf(name) !== 'pact-node';
      return version === NOT_INSTALLED && !isAllowed ? name : [];
    });
    if (taken.length > 0)
      throw new UnwantedChanges(
        `that would remove other packages: ${taken.map(shortOf).join(', ')}`,
        taken,
        taken.map(withoutArchitecture),
      );
    const planned = new Map([...changes].map((change) => [withoutArchitecture(change[0]), change]));
    const unknown = [...wishes.keys()].map(withoutArchitecture).filter((name) => !planned.has(name));
    const problems = unknown.map((name) => `no repository has a package with the name ${name}`);
    if (problems.length > 0) throw new PlanError(problems.join(', and '), problems);
    const pinned = [...planned].filter(
      ([plain, [, version]]) => !isAmong(this.#declared.get(plain) ?? ANY_VERSION, version),
    );
    if (pinned.length > 0)
      throw new UnwantedChanges(
        `that would change the declared package ${pinned.map(([plain, [, version]]) => `${plain} to the version ${version}`).join(', and ')}`,
        pinned.map(([, [name]]) => name),
      );
  }

  /** Returns why these problems refuse a wish. If they are about a kept package, the reason for keeping that is the better one. */
  #refusalFor(
    text: string,
    error: PlanError,
    open: PackageWishes,
    kept: ReadonlyMap<string, WishRefusal>,
  ): WishRefusal {
    const others = [...this.#installed.values()].map(({ name }) => name);
    const named = namedIn(text, new Set([...others, ...this.#declared.keys(), ...kept.keys()]));
    const direct = named.filter((name) => !open.has(name));
    // apt names only the first link in a chain of new packages.
    const ofWishes = new Set(this.refusals.values());
    const unwanted = [...kept].flatMap(([name, refusal]) => (ofWishes.has(refusal) ? [] : name));
    const causes = direct.length > 0 ? direct : unwanted;
    const known = causes.flatMap((name) => kept.get(name) ?? []);
    const obstacles = causes.flatMap((name) => kept.get(name)?.obstacles ?? name);
    const displaced = error.displaced && namedIn(text, error.displaced);
    return {
      text: known[0]?.text ?? text,
      obstacles: error instanceof UnwantedChanges ? error.names : obstacles,
      displaced: known[0]?.displaced ?? (displaced?.length ? displaced : undefined),
    };
  }

  /** Returns the groups that a refusal is about. If the manager names none, it is about all of them. */
  #blame(
    error: PlanError,
    open: readonly PackageWishes[],
    kept: ReadonlyMap<string, WishRefusal>,
  ): ReadonlyMap<PackageWishes, WishRefusal> {
    const wishes = merged(open);
    const problems = error.problems.map((text) => ({ text, names: namedIn(text, wishes.keys()) }));
    const blamed = open.flatMap((group) => {
      const own = problems.filter(({ names }) => names.some((name) => group.has(name)));
      const text = open.length === 1 ? error.message : own.map((each) => each.text).join(' ');
      return own.length === 0 ? [] : [[group, this.#refusalFor(text, error, wishes, kept)] as const];
    });
    if (blamed.length > 0) return new Map(blamed);
    const refusal = this.#refusalFor(error.message, error, wishes, kept);
    return new Map(open.map((group) => [group, refusal]));
  }

  /** Adds the groups that are possible, and returns the others. The wishes of one group stand or fall together. */
  async add(groups: readonly PackageWishes[], rules: PlanRules): Promise<readonly PackageWishes[]> {
    const kept = new Map<string, WishRefusal>();
    const refuse = (name: string, refusal: WishRefusal): void => {
      this.refusals.set(name, refusal);
      kept.set(this.#installed.get(name)?.name ?? name, refusal);
    };
    for (const [name, refusal] of this.refusals)
      if (rules.fixed?.includes(name) === true) refuse(name, refusal);
    let open = groups;
    while (open.length > 0) {
      const wishes = merged([this.wishes, ...open]);
      const error = await this.#accept(wishes, [...kept.keys()], rules);
      if (error === undefined) break;
      // If these packages must stay, the manager names the wishes that would change them.
      const unwanted = (error instanceof UnwantedChanges && open.length > 1 ? error.names : []).filter(
        (name) => this.#installed.has(name) && !kept.has(name) && !wishes.has(name),
      );
      for (const name of unwanted)
        kept.set(name, { text: error.message, obstacles: [name], displaced: error.displaced });
      if (unwanted.length > 0) continue;
      const blamed = this.#blame(error, open, kept);
      for (const [group, refusal] of blamed) for (const name of group.keys()) refuse(name, refusal);
      open = open.filter((group) => !blamed.has(group));
    }
    for (const name of merged(open).keys()) this.refusals.delete(name);
    const accepted = new Set(open);
    return groups.filter((group) => !accepted.has(group));
  }

  /** Makes the plan for these wishes the current one, or returns what is wrong with it. */
  async #accept(
    wishes: PackageWishes,
    kept: readonly string[],
    { former, check }: PlanRules,
  ): Promise<PlanError | undefined> {
    try {
      const plan = await this.#planOf(
        wishes,
        kept.filter((name) => this.#installed.has(name) && !wishes.has(name)),
      );
      this.#check(plan, wishes, former);
      await check?.(plan.changes, wishes);
      [this.wishes, this.plan] = [wishes, plan];
      return undefined;
    } catch (error) {
      return error instanceof PlanError ? error : new PlanError(messageOf(error), []);
    }
  }
}
