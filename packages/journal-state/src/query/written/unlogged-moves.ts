/**
 * Finds the moves of nodes that have no entry. The first release, the Rust journal and an `AssignNode` without an author
 * only change the table of nodes. Such a move applies from the next entry on, so that entry shows it.
 */
import { namesNode } from '../../parse/scope.ts';
import { lowerBound } from '../../past/sorted.ts';
import type { Steps } from '../../steps.ts';
import type { NodeRecord } from '../../tables/nodes.ts';
import type { Tables } from '../../tables/tables.ts';
import type { ComputeNodeId, NodeMove } from '../../types.ts';
import type { WrittenMove } from '../../written-types.ts';

const NODES_PER_STEP = 256;

interface UnloggedMove extends NodeMove {
  readonly at: number;
  /** A node can move several times between two entries. The first of these moves has 0. */
  readonly turn: number;
  readonly nodes: ComputeNodeId[];
}

export class UnloggedMoves {
  readonly #tables: Tables;
  /** In the order of their entries. The list is complete for the entries before `#next`. */
  #moves: readonly UnloggedMove[] = [];
  #sequences: readonly number[] = [];
  #next = 0;
  /** The revision of the nodes for which the list has all moves, whatever their entry. */
  #completeFor: number | undefined;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** Returns true if `between` can answer for this entry. */
  knows(sequence: number): boolean {
    return sequence < this.#next || this.#completeFor === this.#tables.nodes.rosterRevision;
  }

  /** Returns the moves after the entry `since`, up to the entry `sequence`. Call `read` first. */
  between(since: number, sequence: number): readonly WrittenMove[] {
    if ((this.#sequences.at(-1) ?? -1) <= since) return NONE;
    const start = lowerBound(this.#sequences, since + 1);
    const end = lowerBound(this.#sequences, sequence + 1);
    return start === end
      ? NONE
      : this.#moves.slice(start, end).map(({ from, nodes, to }) => ({ from, nodes, to }));
  }

  *read(sequence: number): Steps {
    const { entries, nodes } = this.#tables;
    while (!this.knows(sequence)) {
      const start = this.#next;
      const end = entries.length;
      const revision = nodes.rosterRevision;
      const found = new Map<string, UnloggedMove>();
      let hasLaterMove = false;
      let count = 0;
      for (const node of nodes.records()) {
        const newest = node.assignments.at(-1)?.at ?? -1;
        if (newest >= start) this.#collect(node, start, end, found);
        hasLaterMove ||= newest >= end;
        if ((count += 1) % NODES_PER_STEP === 0) yield;
      }
      // Another reader has done the same during the pauses.
      if (this.#next !== start) continue;
      for (const move of found.values()) move.nodes.sort();
      this.#moves = [...this.#moves, ...[...found.values()].sort((a, b) => a.at - b.at || a.turn - b.turn)];
      this.#sequences = this.#moves.map(({ at }) => at);
      this.#next = end;
      this.#completeFor = hasLaterMove ? undefined : revision;
    }
  }

  #collect({ node_id }: NodeRecord, start: number, end: number, found: Map<string, UnloggedMove>): void {
    const assignments = this.#tables.nodes.assignmentsOf(node_id);
    let turn = 0;
    for (const [index, { at, vcluster_id: to }] of assignments.entries()) {
      const before = assignments[index - 1];
      turn = before?.at === at ? turn + 1 : 0;
      if (at < start || at >= end) continue;
      const from = before?.vcluster_id ?? null;
      const isLast = assignments[index + 1]?.at !== at;
      if (isLast && this.#isLogged(node_id, { from, to }, at)) continue;
      const key = JSON.stringify([at, turn, from, to]);
      const move = found.get(key) ?? { at, turn, from, to, nodes: [] };
      move.nodes.push(node_id);
      found.set(key, move);
    }
  }

  /** Returns true if the entry is this move. It parses only entries with several scopes. */
  #isLogged(nodeId: ComputeNodeId, { from, to }: NodeMove, sequence: number): boolean {
    const { entries, moves, scopes } = this.#tables;
    const layer = scopes.findNode(nodeId);
    if (layer === undefined || entries.typeOf(sequence) !== 'Commit') return false;
    if (!entries.isOfScope(sequence, layer.number)) return false;
    if (entries.isChange(sequence)) {
      const listed = entries.get(sequence).change?.moves ?? [];
      return listed.some((move) => move.to === to && namesNode({ Nodes: move.nodes }, nodeId));
    }
    const logged = moves.of(to ?? from ?? '');
    return logged.at(lowerBound(logged, sequence)) === sequence;
  }
}

const NONE: readonly WrittenMove[] = [];
