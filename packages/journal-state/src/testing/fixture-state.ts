/** The state of a fixture. It reads the names in a question as the command line does, so that a test cannot pass because of a spelling. */
import { NO_VCLUSTER } from '../basic-types.ts';
import { JournalStateError } from '../errors.ts';
import { JournalState, type JournalStateOptions } from '../journal-state.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { show } from '../parse/fields.ts';
import type { Declaration } from '../query/declarations.ts';
import type { BlameLine, HistoryFilter, KeyChange } from '../query/history.ts';
import type { ComputeNodeId, ConfigEntry, DeltaKind, Scope, StateDelta, VClusterId } from '../types.ts';
import type { EffectiveConfig, EffectiveItem, NodeDelta } from '../view.ts';

/** `effectiveConfigAt`, `diff` and `history` call the methods below. */
export class FixtureState extends JournalState {
  readonly #isStrict: boolean;

  constructor(options: JournalStateOptions, isStrict: boolean) {
    super(options);
    this.#isStrict = isStrict;
  }

  override effectiveItem(scope: Scope, kind: DeltaKind, key: string): EffectiveItem | undefined {
    this.#requireKnown(scope);
    return super.effectiveItem(scope, kind, key) ?? super.effectiveItem(scope, kind, canonicalKey(kind, key));
  }

  override effectiveConfig(scope: Scope): EffectiveConfig {
    this.#requireKnown(scope);
    return super.effectiveConfig(scope);
  }

  override effectiveConfigSteps(scope: Scope, sequence: number): Generator<void, EffectiveConfig, undefined> {
    this.#requireKnown(scope);
    return super.effectiveConfigSteps(scope, sequence);
  }

  override keyChanges(kind: DeltaKind, key: string, filter: HistoryFilter = {}): Iterable<KeyChange> {
    this.#requireKnown(filter.scope);
    return super.keyChanges(kind, key, filter);
  }

  override entries(filter: Parameters<JournalState['entries']>[0] = {}): Iterable<ConfigEntry> {
    for (const scope of [filter.scope, ...(filter.scopes ?? [])]) this.#requireKnown(scope);
    return super.entries(filter);
  }

  override blame(scope: Scope): Iterable<BlameLine> {
    this.#requireKnown(scope);
    return super.blame(scope);
  }

  override declarations(scope?: Scope): Iterable<Declaration> {
    this.#requireKnown(scope);
    return super.declarations(scope);
  }

  override effectOf(sequence: number, nodeId?: ComputeNodeId): StateDelta {
    if (nodeId !== undefined) this.#requireKnown({ Node: nodeId });
    return super.effectOf(sequence, nodeId);
  }

  override nodeDelta(nodeId: ComputeNodeId): NodeDelta {
    this.#requireKnown({ Node: nodeId });
    return super.nodeDelta(nodeId);
  }

  override nodeDifferences(nodeId: ComputeNodeId, vclusterId: VClusterId | null): StateDelta {
    this.#requireKnown({ Node: nodeId });
    return super.nodeDifferences(nodeId, vclusterId);
  }

  #requireKnown(scope: Scope | undefined): void {
    if (!this.#isStrict || scope === undefined || scope === 'Global') return;
    if ('Node' in scope) {
      // A removed node keeps its history.
      if (this.nodeState(scope.Node) === undefined && this.assignments(scope.Node).length === 0)
        throw unknown(`node ${show(scope.Node)}`, 'assign it first');
    } else if (scope.VCluster !== NO_VCLUSTER && !this.knowsVCluster(scope.VCluster)) {
      throw unknown(`virtual cluster ${show(scope.VCluster)}`, 'assign a node to it first');
    }
  }
}

function unknown(what: string, advice: string): JournalStateError {
  return new JournalStateError('malformed', `the fixture has no ${what}: check the name, or ${advice}`);
}
