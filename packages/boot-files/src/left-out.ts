/** Finds what the archive of a node would have or lack, without building it. */
import { emptyDelta, NO_VCLUSTER } from '@pact-journal/journal-state';
import type { ComputeNodeId, FileResult, Scope } from '@pact-journal/journal-state';
import { itemsOf } from './bundle/manifest.ts';
import { hostnameFile } from './kinds/hostname.ts';
import type { JournalWithFiles } from './slices.ts';
import type { FileRules } from './kinds/files.ts';
import { rulesOfNode, splitConfig } from './split.ts';
import type { OmittedItem } from './system-file.ts';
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

  /** Returns undefined if the node gets no content for this path. */
  fileOf(nodeId: ComputeNodeId, path: string): FileResult | undefined {
    const journal = this.#journal;
    const VCluster = journal.assignment(nodeId) ?? NO_VCLUSTER;
    const split = splitConfig(journal.effectiveConfig({ VCluster }), journal.nodeDelta(nodeId));
    const item = journal.effectiveItem({ Node: nodeId }, 'files', path);
    const config =
      item === undefined
        ? { ...split.shared(), ...split.own(), files: new Map() }
        : { files: new Map([[path, item]]) };
    const { items, leftOut } = itemsOf(config, {
      ...rulesOfNode(journal, nodeId, split, false),
      isDeclared: () => false,
    });
    if (item !== undefined && leftOut[0] !== undefined) return { problem: leftOut[0].reason };
    const { content } =
      [...items.flatMap(({ file }) => file ?? []), ...hostnameFile(nodeId, journal)].find(
        (file) => file.path === path,
      ) ?? {};
    return content instanceof Uint8Array && item?.value !== null ? { content } : undefined;
  }

  /** For a scope that has no nodes yet. Ignores templates, because they need a node. */
  ofScope(scope: Scope): readonly OmittedItem[] {
    const nothing = { node_id: '', version: -1, delta: emptyDelta() };
    const split = splitConfig(this.#journal.effectiveConfig(scope), nothing);
    return leftOutOf(split.shared(), rulesOfNode(this.#journal, '', split, false));
  }
}
