/** Finds the largest transaction that the manager can run and the declarations allow. It changes nothing. */
import { PACKAGE } from '@pact-journal/boot-files/internal/protocol';
import { ANY_VERSION, NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { messageOf } from '../../messages.ts';
import {
  isAmong,
  withoutArchitecture,
  type InstalledPackages,
  type PackagePlan,
  type PackageWishes,
} from './manager.ts';

/** By the names without the architecture. */
export const declaredPackages = ({ items }: Pick<Bundle, 'items'>): PackageWishes =>
  new Map(PACKAGE.all(items).map(({ packageName, version }) => [withoutArchitecture(packageName), version]));

export class PackagePlanner {
  readonly #declared: PackageWishes;
  readonly #installed: InstalledPackages;
  readonly #planOf: (wishes: PackageWishes) => Promise<PackagePlan>;
  /** The wishes that are possible, and their plan. */
  wishes: PackageWishes = new Map();
  plan: PackagePlan | undefined;
  /** By the names of the wishes. */
  readonly refusals = new Map<string, string>();
  /** For each wish whose plan would remove other packages: their names. */
  readonly displaced = new Map<string, readonly string[] | undefined>();
  /** The packages that stay after the end of their declaration, because a declared one needs them. */
  readonly needed = new Set<string>();

  constructor(
    declared: PackageWishes,
    installed: InstalledPackages,
    planOf: (wishes: PackageWishes) => Promise<PackagePlan>,
  ) {
    this.#declared = declared;
    this.#installed = installed;
    this.#planOf = planOf;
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
  async add(groups: readonly PackageWishes[], former: PackageWishes): Promise<void> {
    if (groups.length === 0) return;
    const wishes = new Map([this.wishes, ...groups].flatMap((group) => [...group]));
    try {
      const plan = await this.#planOf(wishes);
      this.#check(plan, wishes, former);
      [this.wishes, this.plan] = [wishes, plan];
    } catch (error) {
      const half = Math.floor(groups.length / 2);
      for (const part of half === 0 ? [] : [groups.slice(0, half), groups.slice(half)])
        await this.add(part, former);
      const { cause } = error as { readonly cause?: readonly string[] };
      for (const [name, version] of half === 0 ? (groups[0] ?? []) : []) {
        this.refusals.set(name, messageOf(error));
        this.displaced.set(name, cause);
        const isEnded = version === NOT_INSTALLED && !this.#declared.has(withoutArchitecture(name));
        if (isEnded && cause?.some((other) => this.#declared.has(other)) === true) this.needed.add(name);
      }
    }
  }
}
