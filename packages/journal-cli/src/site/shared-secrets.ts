/** Secrecy belongs to a content, not to an item. So a new secret also affects every public item that has the same bytes. */
import type { JournalClient } from '@pact-journal/journal-client';
import { foldNames, formatScope } from '@pact-journal/journal-state';
import { itemName } from '@pact-journal/journal-state/internal/effect';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import {
  Draft,
  omissionsOf,
  type Omission,
  type Plan,
  type Rehearsal,
} from '@pact-journal/site-config/internal/plan';
import { shorten } from '../output/tables.ts';
import { readContents, readPresent } from './present.ts';

export interface NotedRehearsal extends Rehearsal {
  /** Side effects that do not stop the change. */
  readonly warnings?: readonly string[];
}

const LISTED_MAX = 20;
const NODES_WIDTH = 200;

const hosts = (nodes: readonly string[]): string =>
  shorten(foldNames(nodes.toSorted()), NODES_WIDTH) || 'no node';

const listed = (all: readonly string[]): string =>
  all.slice(0, LISTED_MAX).join(', ') +
  (all.length > LISTED_MAX ? ` and ${String(all.length - LISTED_MAX)} more` : '');

/** Adds a warning with the other items that become secret, or an objection if a node would lose a file because of that. */
export async function withSharedSecrets(
  journal: JournalClient,
  rehearsal: Rehearsal,
  files: NewFiles | undefined,
): Promise<NotedRehearsal> {
  const exposed = await publicAmongSecrets(journal, files);
  if (exposed.size === 0) return rehearsal;
  const { objections, plan } = rehearsal;
  const present = await readPresent(journal);
  const contents = await readContents(journal, present, plan, files);
  const asPublic = new Map(
    Array.from(contents, ([hash, known]) => [hash, exposed.has(hash) ? { ...known, secret: false } : known]),
  );
  const [ifPublic, ifSecret] = [new Draft(present, asPublic), new Draft(present, contents)];
  for (const draft of [ifPublic, ifSecret]) draft.commit(plan);

  const planned = plannedFiles(plan);
  const written = new Set(plan.parts.flatMap(({ delta }) => delta.files.map(({ value }) => value)));
  // If a site only marks an item as secret, its hash stays the same, so the plan omits it.
  const marked = new Set([...exposed].flatMap(([hash, path]) => (written.has(hash) ? [] : path)));
  const others = present.declarations.flatMap(({ group, item: { key, value }, kind, scope: own }) => {
    const scope = group === undefined ? own : { Group: group };
    if (
      kind !== 'files' ||
      !exposed.has(value ?? '') ||
      marked.has(key) ||
      planned.has(`${formatScope(scope)} ${key}`)
    )
      return [];
    const nodes = [...ifSecret.nodesIn(scope)].filter(
      (Node) => ifSecret.effectiveItem({ Node }, kind, key)?.value === value,
    );
    return `${itemName({ kind, key })} of ${formatScope(scope)} (on ${hosts(nodes)})`;
  });
  if (others.length === 0) return rehearsal;
  const warnings = [`these items have the same content, and become secret permanently: ${listed(others)}`];
  const nodes = [...present.assignments.keys()];
  const losses = lossesBetween(omissionsOf(ifPublic, nodes, []), omissionsOf(ifSecret, nodes, []));
  if (losses.length === 0) return { ...rehearsal, warnings };
  const objection = [
    ...warnings,
    `${listed(losses)}: choose another value, or make the templates secret first`,
  ].join('; ');
  return { ...rehearsal, objections: [objection, ...objections] };
}

/** Returns the paths of the new secrets that the journal has as public contents, by hash. */
async function publicAmongSecrets(
  journal: JournalClient,
  files: NewFiles | undefined,
): Promise<ReadonlyMap<string, string>> {
  if (files === undefined || ![...files.contents.values()].some(({ secret }) => secret === true))
    return new Map();
  const exposed = (await files.missing(journal)).filter(
    ({ isPublic, secret }) => isPublic && secret === true,
  );
  return new Map(exposed.map(({ hash, path }) => [hash, path]));
}

const plannedFiles = ({ parts }: Plan): ReadonlySet<string> =>
  new Set(parts.flatMap(({ scope, delta }) => delta.files.map(({ key }) => `${formatScope(scope)} ${key}`)));

function lossesBetween(before: readonly Omission[], after: readonly Omission[]): readonly string[] {
  const lacked = new Set(before.flatMap((item) => item.nodes.map((node) => `${node} ${itemName(item)}`)));
  return after.flatMap((item) => {
    const nodes = item.nodes.filter((node) => !lacked.has(`${node} ${itemName(item)}`));
    return nodes.length === 0 ? [] : `${hosts(nodes)} would lose ${itemName(item)} (${item.reason})`;
  });
}
