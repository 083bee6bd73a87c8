/** Compares what sites have declared with what the journal declares now, for each node. */
import type { ConfigKey, Declared, KeyCell, KeyVersion } from '../../config/cell.ts';
import type { Layer } from '../../config/layer.ts';
import { isNode, layersOf } from '../../config/layers-of.ts';
import { originOf, resolveKey, sameDeclared, VersionReader } from '../../config/resolve.ts';
import type { SiteGap } from '../../effect/change-words.ts';
import { mergeAttributes } from '../../parse/interface.ts';
import type { Steps } from '../../steps.ts';
import type { Tables } from '../../tables/tables.ts';
import { siteIn } from './identity.ts';
import type { RecentChanges } from './recent.ts';
import { isRollback } from './summary.ts';
import { presentMoment, stagingOf } from '../../moment/staged.ts';
import { rolloutName } from '../../parse/step-in.ts';
import { DELTA_KINDS } from '../../types.ts';

/** A key can have millions of versions. After this many changes by other commands, it no longer counts as a site's. */
const VERSIONS_MAX = 100;

interface Origin {
  readonly site: string | undefined;
  readonly role: string;
  readonly isRollback: boolean;
  readonly timestamp: string;
}

/** The newest version that a site has given to a cell. */
interface Claim {
  readonly site: string;
  readonly version: KeyVersion;
}

interface LayerClaims {
  readonly sites: Set<string>;
  /** The site behind the present version of each key, or undefined for another command. */
  readonly keys: Map<string | undefined, ConfigKey[]>;
}

/** An interface that inherits can add attributes, such as the node's address. */
function satisfies({ kind }: ConfigKey, actual: Declared, wanted: Declared): boolean {
  if (kind !== 'network' || !actual?.value || !wanted?.value) return sameDeclared(actual, wanted);
  const given = mergeAttributes('', actual.value);
  return mergeAttributes('', wanted.value).every((part) => given.includes(part));
}

/** Describes one version of the configuration. Run `scan` first. */
export class SiteClaims {
  /** The sites with a value that another command has changed in its own scope. */
  readonly overwritten = new Set<string>();
  readonly #tables: Tables;
  readonly #recent: RecentChanges;
  readonly #reader: VersionReader;
  readonly #origins = new Map<number, Origin>();
  readonly #claims = new Map<KeyCell, Claim>();
  readonly #layers = new Map<Layer, LayerClaims>();
  readonly #claimedKeys = new Set<ConfigKey>();
  /** The keys that differ in each stack of shared layers. */
  readonly #shared = new Map<string, readonly ConfigKey[]>();
  /** The cells without a claim, each with the version that was its newest. */
  readonly #unclaimed = new Map<KeyCell, number>();
  #previous: SiteClaims | undefined;

  /** `previous`: an earlier scan. The entries that it has read are not read again. */
  constructor(tables: Tables, recent: RecentChanges, previous?: SiteClaims) {
    this.#previous = previous;
    this.#tables = tables;
    this.#recent = recent;
    this.#reader = new VersionReader(tables.entries);
  }

  /** Also adds the sites to `recent` whose last revision is old. Without any site, it skips the nodes. */
  *scan(): Steps {
    const { scopes } = this.#tables;
    const wide = [
      scopes.global,
      ...Array.from(scopes.vclusterIds(), (id) => scopes.findVCluster(id)),
      ...scopes.groups.values(),
    ];
    for (const cell of wide.flatMap((layer) => layer?.allCells() ?? [])) {
      this.#originOf(cell.seq);
      yield;
    }
    for (const layer of this.#recent.sites.size === 0 ? [] : scopes.numbered) {
      const found: LayerClaims = { sites: new Set(), keys: new Map() };
      for (const cell of layer.allCells()) {
        const claim = yield* this.#claimOf(cell);
        const owner = claim?.version.seq === cell.seq ? claim.site : undefined;
        if (found.keys.get(owner)?.push(cell.of) === undefined) found.keys.set(owner, [cell.of]);
        if (claim === undefined) continue;
        this.#claims.set(cell, claim);
        this.#claimedKeys.add(cell.of);
        found.sites.add(claim.site);
      }
      if (found.keys.size > 0) this.#layers.set(layer, found);
    }
    this.#previous = undefined;
  }

  /** Returns true if the site declares anything for a node. */
  reaches(site: string, Node: string): boolean {
    return layersOf(this.#tables, { Node }).some((layer) => this.#layers.get(layer)?.sites.has(site));
  }

  /** Returns the first item of the site that the node does not get. */
  gapOf(site: string, Node: string): SiteGap | undefined {
    const layers = layersOf(this.#tables, { Node });
    const wider = layers.filter(({ scope }) => !isNode(scope));
    const name = `${wider.map(({ number }) => number).join()} ${site}`;
    const shared =
      this.#shared.get(name) ?? this.#foreignKeys(site, wider).filter((of) => this.#gapIn(site, wider, of));
    this.#shared.set(name, shared);
    for (const of of [...shared, ...this.#foreignKeys(site, layers.slice(wider.length))]) {
      const gap = this.#gapIn(site, layers, of);
      if (gap !== undefined) return gap;
    }
    return undefined;
  }

  /** Returns the first item of the site in which another command's rollout makes the node differ. */
  stagedGapOf(site: string, Node: string): SiteGap | undefined {
    const tables = this.#tables;
    for (const staged of stagingOf(tables, Node)) {
      const id = tables.rollouts.all.get(staged.id)?.partOf ?? staged.id;
      const origin = this.#originOf(id);
      if (origin.site === site) continue;
      const delta = presentMoment(tables, []).difference(presentMoment(tables, [staged]), { Node });
      const layers = layersOf(tables, { Node });
      const of = DELTA_KINDS.flatMap((kind) =>
        delta[kind].flatMap(({ key }) => tables.scopes.keys.find(kind, key) ?? []),
      ).find((each) => {
        const cell = originOf(layers, each);
        return cell !== undefined && this.#claims.get(cell)?.site === site;
      });
      if (of === undefined) continue;
      const [item, since] = [`${of.kind} ${of.key}`, origin.timestamp];
      if ((staged.end ?? staged.undone) !== undefined)
        return { reason: 'waiting', detail: `for ${item} in ${rolloutName(id)}`, since };
      return {
        reason: origin.isRollback ? 'reverted' : 'overridden',
        detail: `${item}, by ${rolloutName(id)}`,
        since,
      };
    }
    return undefined;
  }

  #foreignKeys(site: string, layers: readonly Layer[]): readonly ConfigKey[] {
    return layers
      .flatMap((layer) => [...(this.#layers.get(layer)?.keys ?? [])])
      .flatMap(([owner, keys]) => (owner === site ? [] : keys))
      .filter((of) => this.#claimedKeys.has(of));
  }

  #gapIn(site: string, layers: readonly Layer[], of: ConfigKey): SiteGap | undefined {
    const own = (cell: KeyCell | undefined): KeyVersion | undefined => {
      const claim = cell && this.#claims.get(cell);
      return claim?.site === site ? claim.version : undefined;
    };
    const widest = layers.findIndex((layer) => own(layer.cell(of)));
    if (widest < 0) return undefined;
    const stack = layers.slice(widest);
    const wanted = resolveKey(stack, of, (cell) => this.#reader.read(cell, own(cell)));
    if (satisfies(of, resolveKey(stack, of), wanted)) return undefined;
    const cell = stack
      .flatMap((layer) => layer.cell(of) ?? [])
      .findLast((each) => (own(each) === undefined ? !each.isUnset : own(each)?.seq !== each.seq));
    if (cell === undefined) return undefined;
    const { isRollback: isReverted, timestamp } = this.#originOf(cell.seq);
    // A site gives up the key that it removes. Only an older copy, or a rollback, defeats the removal.
    const isNewValue = (originOf(stack, of)?.setBy ?? 0) > (own(stack[0]?.cell(of))?.seq ?? 0) && !isReverted;
    if (wanted === undefined && isNewValue) return undefined;
    return {
      reason: isReverted ? 'reverted' : 'overridden',
      detail: `${of.kind} ${of.key}, by entry ${String(cell.seq)}`,
      since: timestamp,
    };
  }

  *#claimOf(cell: KeyCell): Steps<Claim | undefined> {
    const [newest, searched] = [cell.seq, this.#previous && this.#previous.#unclaimed.get(cell)];
    let count = 0;
    for (const version of cell.versions()) {
      yield;
      if ((count += 1) > VERSIONS_MAX || version.seq === searched) break;
      const { role, site } = this.#originOf(version.seq);
      if (site === undefined) continue;
      // A later revision that has left a value as it was has adopted it. It can also leave a temporary value alone.
      const {
        seq,
        setBy,
        isKept = false,
      } = cell.versionAt(Math.max(version.seq, this.#recent.lastApplied(site, role))) ?? version;
      const claimed = setBy >= 0 && this.#reader.hasTtl(setBy) ? version : { seq, setBy, isKept };
      const wanted = this.#reader.read(cell, claimed);
      const differs =
        !sameDeclared(wanted, cell.declared) && !(cell.setBy >= 0 && this.#reader.hasTtl(cell.setBy));
      if (differs && (wanted !== undefined || this.#originOf(cell.seq).isRollback))
        this.overwritten.add(site);
      return { site, version: claimed };
    }
    this.#unclaimed.set(cell, newest);
    return undefined;
  }

  #originOf(sequence: number): Origin {
    const known = this.#origins.get(sequence) ?? (this.#previous && this.#previous.#origins.get(sequence));
    const origin = known ?? this.#readOrigin(sequence);
    this.#origins.set(sequence, origin);
    return origin;
  }

  #readOrigin(sequence: number): Origin {
    const entry = this.#tables.entries.get(sequence);
    const { author, timestamp } = entry;
    const origin = { site: siteIn(entry), role: author.role, isRollback: isRollback(entry), timestamp };
    if (origin.site !== undefined) this.#recent.note(entry);
    return origin;
  }
}
