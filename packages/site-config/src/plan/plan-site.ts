/** Compares a site with a journal. After the plan is committed, the plan of the same site is empty. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { DELTA_KINDS, deltaSize, emptyDelta, formatScope } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import type { Declaration, DeltaItem, DeltaKind, NodeGroup, StateDelta } from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import { sameItem } from '../input/configuration.ts';
import type { Site } from '../site.ts';
import { storedInterface } from './interfaces.ts';
import { Inventory } from './inventory.ts';
import { byScope, type ScopeDeclarations, type Plan, type Present } from './present.ts';
import { wantedBy, type WantedScope } from './wanted.ts';
import { keepSecrets } from './kept-secrets.ts';

/** The variable of `node adopt`. It describes one machine, and comes from no site. */
export const FACTS_PATH = `${VARIABLES_FOLDER}facts`;
/** Commands write these files, so a site prunes them only if it has declared them itself. */
const ADOPTED = [FACTS_PATH, UPDATES_PATH];

export interface PlanOptions {
  /**
   * Also unsets the keys that the site lacks, if an earlier `apply` of this site has set them, or if the site has other keys of
   * their kind in their scope. Only a whole site prunes scopes that it does not mention.
   */
  readonly prune: boolean;
  /** The groups whose nodes this site has set. `prune` removes no others. */
  readonly ownGroups?: ReadonlySet<string>;
  /** The nodes that a complete site has assigned. */
  readonly ownNodes?: ReadonlySet<string>;
  /** The hashes of missing or outdated secrets. Their files keep the contents that the journal has. */
  readonly keptSecrets?: ReadonlySet<string>;
}

export function planSite(site: Site, present: Present, options: PlanOptions): Plan {
  const inventory = new Inventory(site.members, present, options.prune, options.ownNodes);
  const removes = options.prune || site.isComplete === true;
  const wanted = wantedBy(site.tables, inventory);
  const declaring = byScope(present.declarations);
  if (options.keptSecrets?.size) keepSecrets(wanted, declaring, options.keptSecrets);
  const parts: ChangePart[] = [];
  for (const [name, { scope }] of new Map<string, WantedScope | ScopeDeclarations>([
    ...wanted,
    ...declaring,
  ])) {
    const items = wanted.get(name)?.items ?? NO_ITEMS;
    const declared = declaring.get(name)?.declared ?? NO_DECLARATIONS;
    const isCovered = site.isWhole === true || wanted.has(name);
    const pruned = removes && isCovered ? prunedKeys(items, declared, site.id, options.prune) : [];
    const delta = deltaFrom([...changedItems(items, declared, scope !== 'Global'), ...pruned]);
    if (deltaSize(delta) > 0) parts.push({ scope, delta });
  }
  const dropped = (removes && site.isWhole === true ? present.groups : [])
    .filter(({ name }) => options.ownGroups?.has(name) === true && !wanted.has(formatScope({ Group: name })))
    .map(({ name }): NodeGroup => ({ name, nodes: null }));
  return { moves: inventory.moves(), groups: [...inventory.groups(), ...dropped], parts };
}

const NO_ITEMS: WantedScope['items'] = new Map();
const NO_DECLARATIONS: ScopeDeclarations['declared'] = new Map();

type KindItem = Pick<Declaration, 'kind' | 'item'>;

function changedItems(
  items: WantedScope['items'],
  declared: ScopeDeclarations['declared'],
  canInherit: boolean,
): readonly KindItem[] {
  return [...items].flatMap(([name, { kind, item }]) => {
    const present = declared.get(name);
    const value =
      kind === 'network' && item.value !== null ? storedInterface(item.value, canInherit) : item.value;
    // A file gets its normal path, because nodes get no others.
    const key = kind === 'files' && item.action !== 'Unset' ? item.key : (present?.item.key ?? item.key);
    const stored = { ...item, key, value };
    return isDeclared(stored, present) ? [] : [{ kind, item: stored }];
  });
}

/** A value that a rollback keeps would end with the next change of a wider scope, so it does not count. Neither does one with a TTL. */
function isDeclared(item: DeltaItem, present: Declaration | undefined): boolean {
  if (item.action === 'Unset' || present === undefined)
    return item.action === 'Unset' && present === undefined;
  if (present.kept === true || present.lasting !== undefined || present.item.key !== item.key) return false;
  if (item.action !== 'Modify') return sameItem(item, present.item);
  const given = Object.entries(item.spec ?? {}).filter(([, field]) => field !== '' && field !== false);
  const spec = { ...present.item.spec, ...Object.fromEntries(given) } as NonNullable<DeltaItem['spec']>;
  return (
    item.cleared === undefined &&
    sameItem({ ...item, action: 'Add', value: item.value ?? present.item.value, spec }, present.item)
  );
}

function prunedKeys(
  items: WantedScope['items'],
  declared: ScopeDeclarations['declared'],
  id: string | undefined,
  withOthers: boolean,
): readonly KindItem[] {
  const kinds = new Set(Array.from(items.values(), ({ kind }) => kind));
  return [...declared]
    .filter(
      ([name, { kind, item, site }]) =>
        !items.has(name) &&
        ((withOthers && kinds.has(kind) && !ADOPTED.includes(item.key)) ||
          (site !== undefined && site === id)),
    )
    .map(([, { kind, item }]) => ({
      kind,
      item: { action: 'Unset', key: item.key, previous: null, value: null },
    }));
}

/** Returns a delta with these items. */
export function deltaFrom(items: Iterable<KindItem>): StateDelta {
  const delta: Partial<Record<DeltaKind, DeltaItem[]>> = {};
  for (const { kind, item } of items) (delta[kind] ??= []).push(item);
  return { ...emptyDelta(), ...delta };
}

/** Returns the items of a delta with their kinds. */
export const itemsIn = (delta: StateDelta): readonly KindItem[] =>
  DELTA_KINDS.flatMap((kind) => delta[kind].map((item) => ({ kind, item })));
