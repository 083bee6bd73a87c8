/** A journal in memory with the relevant part of a real one, to try a plan with the real rules. */
import {
  appendChecked,
  JournalState,
  PLATFORM_ADMIN,
  RULES_NEWEST,
  formatScope,
} from '@pact-journal/journal-state';
import type {
  ComputeNodeId,
  DeltaItem,
  JournalCommand,
  NewConfigEntry,
  StateDelta,
} from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import { SiteConfigError } from '../errors.ts';
import { changesOf } from './changes.ts';
import { deltaFrom, itemsIn } from './plan-site.ts';
import { byScope, type PartScope, type Plan, type Present } from './present.ts';
import { listsOf } from './inventory.ts';

/** A content that exists. Its bytes are needed only for templates, variables and accounts. */
export interface KnownContent {
  readonly content?: Uint8Array | undefined;
  readonly secret?: boolean | undefined;
  /** For a new content: the file and the table that declare it. */
  readonly where?: string;
}

export const AUTHOR = { principal: 'draft', principal_type: 'Human', role: PLATFORM_ADMIN } as const;
const TIME = '2000-01-01T00:00:00.000Z';
const UNREAD = Buffer.from('0\n');

export class Draft extends JournalState {
  readonly #contents: ReadonlyMap<string, KnownContent>;

  constructor({ assignments, declarations, groups }: Present, contents: ReadonlyMap<string, KnownContent>) {
    super();
    this.#contents = contents;
    const parts = Array.from(byScope(declarations).values(), ({ scope, declared }) => ({
      scope,
      delta: deltaFrom(declared.values()),
    }));
    this.commit({ moves: movesInto(assignments), groups, parts });
  }

  override fileContent(hash: string): Uint8Array | undefined {
    const known = this.#contents.get(hash);
    return known && (known.content ?? UNREAD);
  }

  override contentAccess(hash: string): 'public' | 'secret' | undefined {
    const known = this.#contents.get(hash);
    return known && (known.secret === true ? 'secret' : 'public');
  }

  /** Returns the nodes that get the values of a scope. */
  nodesIn(scope: PartScope): Iterable<ComputeNodeId> {
    if (scope === 'Global') return [...this.vclusters()].flatMap((id) => [...this.nodesOf(id)]);
    if ('VCluster' in scope) return this.nodesOf(scope.VCluster);
    return 'Group' in scope ? this.nodeGroups.nodesOf(scope.Group) : [scope.Node];
  }

  /** The items of the plan must be complete. Throws if the rules refuse it. */
  commit(plan: Plan): void {
    for (const change of changesOf(plan)) this.execute({ type: 'CommitChange', author: AUTHOR, change });
  }

  /** Throws if the rules refuse the command. */
  protected execute(command: JournalCommand): void {
    const { result } = this.apply({ time: TIME, rules: RULES_NEWEST, command });
    if (result.type === 'ValidationError') throw refusal(result.reason);
  }

  /** Returns a part without `Modify` items and conditions. Throws if a condition does not hold. */
  completed(part: ChangePart): ChangePart {
    const { scope, delta } = part;
    if (itemsIn(delta).every(({ item }) => isComplete(item))) return part;
    // A group has no configuration of its own, so its declarations stand in for the global ones.
    const isGroup = scope !== 'Global' && 'Group' in scope;
    const own = isGroup
      ? [...this.nodeGroups.declarations()].filter(({ group }) => group === scope.Group)
      : [];
    const journal = isGroup
      ? new Draft(
          {
            assignments: new Map(),
            groups: [],
            declarations: own.map(({ kind, item }) => ({ scope: 'Global', kind, item })),
          },
          this.#contents,
        )
      : this;
    const entry = entryOf(isGroup ? 'Global' : scope, delta);
    const result = journal.check(appendChecked(entry));
    if (result?.type === 'ValidationError') throw refusal(`${formatScope(scope)}: ${result.reason}`);
    const whole = itemsIn(journal.wholeEntry(entry).state_delta ?? delta);
    return { scope, delta: deltaFrom(whole.map(({ kind, item }) => ({ kind, item: plain(item) }))) };
  }
}

const isComplete = (item: DeltaItem): boolean =>
  item.action !== 'Modify' &&
  item.previous === null &&
  item.previous_spec === undefined &&
  item.if_missing === undefined;

function plain({ action, key, spec, value }: DeltaItem): DeltaItem {
  return {
    action: action === 'Modify' ? 'Add' : action,
    key,
    previous: null,
    ...(spec === undefined ? {} : { spec }),
    value,
  };
}

function entryOf(scope: NewConfigEntry['scope'], state_delta: StateDelta): NewConfigEntry {
  return {
    author: AUTHOR,
    emergency_reason: null,
    entry_type: 'Commit',
    parent: null,
    policy_ref: null,
    scope,
    state_delta,
    ttl_seconds: null,
  };
}

const refusal = (reason: string): SiteConfigError =>
  new SiteConfigError('refused', `the journal would refuse this: ${reason}`);

function movesInto(assignments: Present['assignments']): Plan['moves'] {
  const members = new Map<string | null, string[]>();
  for (const [node, to] of assignments) {
    const nodes = members.get(to) ?? [];
    nodes.push(node);
    members.set(to, nodes);
  }
  return [...members].flatMap(([to, nodes]) =>
    to === null ? [] : listsOf(nodes.sort()).map((list) => ({ from: null, nodes: list, to })),
  );
}
