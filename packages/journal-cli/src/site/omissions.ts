/** Tells the administrator which items would not reach the nodes that boot without an agent. */
import { foldNames, type ComputeNodeId } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import {
  Draft,
  omissionsOf,
  rehearse,
  type Omission,
  type Plan,
  type Present,
  type Rehearsal,
} from '@pact-journal/site-config/internal/plan';
import { markSpaces } from '@pact-journal/site-config/internal/text';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { counted, formatCount, shorten } from '../output/tables.ts';
import { readContents, readPresent } from './present.ts';
import { withSharedSecrets, type NotedRehearsal } from './shared-secrets.ts';
import { siteKey } from '@pact-journal/journal-state/internal/effect';

const KEYS_SHOWN = 5;
const NODES_WIDTH = 80;

export interface RehearsalFlags {
  readonly force?: boolean;
  readonly plan?: boolean;
  readonly dryRun?: boolean;
}

/** Tries a plan on a copy of the journal's declarations. */
export async function rehearseOn(
  journal: JournalClient,
  present: Present,
  plan: Plan,
  files?: NewFiles,
): Promise<NotedRehearsal> {
  const contents = await readContents(journal, present, plan, files);
  const rehearsal = await located(rehearse(present, plan, contents), files);
  return withSharedSecrets(journal, rehearsal, files);
}

/** Adds the line of the site file to the first objection. */
export async function located(rehearsal: Rehearsal, files: NewFiles | undefined): Promise<Rehearsal> {
  const [first, ...others] = rehearsal.objections;
  return first && files ? { ...rehearsal, objections: [await files.withLine(first), ...others] } : rehearsal;
}

/** Throws for an objection, unless the flags force the change. */
export function checkRehearsal(
  { objections: [first] }: Pick<Rehearsal, 'objections'>,
  { force }: RehearsalFlags,
): void {
  if (first !== undefined && force !== true) throw new CliError('refused', `${first}; --force accepts this`);
}

/** Prints the objections and the omissions. */
export function reportRehearsal(
  context: CliContext,
  { objections, omissions, warnings = [] }: Pick<NotedRehearsal, 'objections' | 'omissions' | 'warnings'>,
  { plan, dryRun }: RehearsalFlags,
): void {
  const isPreview = plan === true || dryRun === true;
  for (const text of [...objections, ...warnings]) context.out.warn(text);
  // Programs that pass --json can treat any text on stderr as a failure.
  if (isPreview || !context.globals.json) warnOfOmissions(context, omissions);
}

/** No archive ever has packages and GPUs. */
const isUnexpected = ({ kind }: Omission): boolean => kind !== 'packages' && kind !== 'gpu';

/** Prints at most one line, or with `isComplete` one per reason and set of nodes. */
export function warnOfOmissions(
  { out, globals }: CliContext,
  all: readonly Omission[],
  isComplete = globals.leftOut === true,
): void {
  const omissions = isComplete ? all : all.filter(isUnexpected);
  const alike = new Map<string, { readonly kind: string; readonly keys: string[]; readonly end: string }>();
  const folded = new Map<string, string>();
  for (const { reason, nodes, ...stored } of omissions) {
    const { kind, key } = siteKey(stored);
    const list = nodes.join();
    const names =
      folded.get(list) ?? shorten(foldNames(nodes.toSorted()), isComplete ? Infinity : NODES_WIDTH);
    folded.set(list, names);
    const end = `not in the boot archive${nodes.length === 0 ? '' : ` of ${names}`}: ${reason}`;
    const known = alike.get(`${kind} ${end}`) ?? { kind, keys: [], end };
    known.keys.push(markSpaces(key));
    alike.set(`${kind} ${end}`, known);
  }
  if (alike.size > 1 && !isComplete) {
    const items = counted(new Set(omissions.map(({ kind, key }) => `${kind} ${key}`)).size, 'items');
    const kinds = [...new Set(omissions.map((each) => siteKey(each).kind))].join(', ');
    return out.warn(
      `nodes do not get ${items} (${kinds}): add --left-out to a plan or to "boot NODE" for the list`,
    );
  }
  for (const { kind, keys, end } of alike.values()) {
    const more = isComplete ? 0 : keys.length - KEYS_SHOWN;
    const named =
      more > 0 ? `${keys.slice(0, KEYS_SHOWN).join(', ')} and ${formatCount(more)} more` : keys.join(', ');
    out.warn(`${kind} ${named}: ${end}`);
  }
}

/** Warns of the items that a node does not get now. The caller can lack the right to read them: then it prints nothing. */
export async function warnAboutNode(
  context: CliContext,
  journal: JournalClient,
  node: ComputeNodeId,
  isComplete?: boolean,
): Promise<void> {
  // A compute node cannot read groups, and the server would log the refusal.
  if (context.globals.tls?.cert !== undefined) return;
  const read = async (): Promise<Draft> => {
    const present = await readPresent(journal, [node]);
    return new Draft(present, await readContents(journal, present, { parts: [] }));
  };
  const draft = await read().catch(() => undefined);
  if (draft !== undefined) warnOfOmissions(context, omissionsOf(draft, [node], []), isComplete);
}
