/** Finds what the archive of a node would have or lack, without building it. */
import { emptyDelta, NO_VCLUSTER } from '@pact-journal/journal-state';
import type { ComputeNodeId, Scope } from '@pact-journal/journal-state';
import { itemsOf } from './bundle/manifest.ts';
import type { JournalWithFiles } from './slices.ts';
import type { FileRules } from './kinds/files.ts';
import { rulesOfNode, splitConfig } from './split.ts';
import { fileSpecOf, type OmittedItem } from './system-file.ts';
import { templatesOf } from './templates/templates.ts';
import { leftOutOf } from './translate.ts';

/** After this many steps, a template counts as correct for the remaining nodes. */
const CHECKED_STEPS_MAX = 2_000_000;
const UNCHECKED = { content: new Uint8Array() };

/** The journal must not change while this object is in use. */
export class ArchiveCheck {
  readonly #journal: JournalWithFiles;
  readonly #shared = new Map<string, readonly OmittedItem[]>();

  constructor(journal: JournalWithFiles) {
    this.#journal = journal;
  }

  ofNode(nodeId: ComputeNodeId): readonly OmittedItem[] {
    const journal = this.#journal;
    const VCluster = journal.assignment(nodeId) ?? NO_VCLUSTER;
    const split = splitConfig(journal.effectiveConfig({ VCluster }), journal.nodeDelta(nodeId));
    const rules = rulesOfNode(journal, nodeId, split, false);
    const key = `${VCluster}\0${split.nodeClass}`;
    const shared = this.#shared.get(key) ?? leftOutOf(split.shared(), rules);
    this.#shared.set(key, shared);
    // A template that reads all nodes and the name of its own node would take quadratic time.
    const read: FileRules['read'] = (path, item) =>
      templatesOf(journal).stepsOf(item) > CHECKED_STEPS_MAX ? UNCHECKED : rules.read(path, item);
    return [...shared, ...leftOutOf(split.own(), { ...rules, read })];
  }

  /** Returns what `pact-node` gets for the declarations of a path and of its parts. */
  ofPath(nodeId: ComputeNodeId, path: string): ReturnType<typeof itemsOf> {
    const journal = this.#journal;
    const VCluster = journal.assignment(nodeId) ?? NO_VCLUSTER;
    const split = splitConfig(journal.effectiveConfig({ VCluster }), journal.nodeDelta(nodeId));
    const files = [...(split.shared().files ?? []), ...(split.own().files ?? [])].filter(
      ([key, item]) => key === path || key === `${path}#${fileSpecOf(item).part}`,
    );
    const rules = { ...rulesOfNode(journal, nodeId, split, false), isDeclared: () => false };
    return itemsOf({ files: new Map(files.sort(([one], [other]) => (one < other ? -1 : 1))) }, rules);
  }

  /** For a scope that has no nodes yet. Ignores templates, because they need a node. */
  ofScope(scope: Scope): readonly OmittedItem[] {
    const nothing = { node_id: '', version: -1, delta: emptyDelta() };
    const split = splitConfig(this.#journal.effectiveConfig(scope), nothing);
    return leftOutOf(split.shared(), rulesOfNode(this.#journal, '', split, false));
  }
}
