/**
 * The validator for new changes. Begin here.
 *
 * A mistake is an item that no program on a node can use, and is refused. An omission is a valid record that `pact-node` does not get,
 * such as a captured hash, and causes a warning. `apply` never calls this, so the rules can change without a feature level.
 */
import { isContentHash } from '../canonical.ts';
import { templateProblem } from '../config/template.ts';
import { FILE_CONTENT_SIZE_BYTES_MAX } from '../limits.ts';
import type { Steps } from '../steps.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, DeltaItem, DeltaKind, NewConfigEntry, ScopeChange } from '../types.ts';
import { COMMAND_LINE_PATH, problemOfCommandLine } from './command-line.ts';
import { contentRuleOf, fileSpecOf, mistakeInFile, problemOfJson, type ContentRule } from './files.ts';
import { FstabLine } from './fstab-line.ts';
import { mistakeInSysctl, omissionOfSysctl } from './kernel.ts';
import { missingInMount, mistakeInMount, omissionOfMount } from './mounts.ts';
import { ignoredInInterface, mistakeInInterface, omissionOfInterface } from './network.ts';
import { problemOfPackage } from './packages.ts';
import { omissionOfPath } from './paths.ts';
import { DECIDED_BY_THE_UNIT, mistakeInService, omissionOfService, stateOf } from './services.ts';

const WARNINGS_MAX = 20;

/** The contents that the author of a change can use. */
export interface KnownContents {
  has(hash: string): boolean;
  /** Returns undefined if a dry run has sent only the hash, or if the key of a secret is missing. */
  read(hash: string): Uint8Array | undefined;
  /** Returns what is wrong with a Liquid template. The parser belongs to boot-files, so a fixture lacks it. */
  parseLiquid?(content: Uint8Array): Steps<string | undefined>;
}

const ANY_CONTENTS: KnownContents = { has: isContentHash, read: () => undefined };

/** Each text names its item. */
export interface ItemVerdict {
  /** The first mistake. */
  readonly mistake?: string;
  readonly warnings: readonly string[];
}

type NewChange =
  | { readonly change: Change }
  | { readonly entry: Pick<NewConfigEntry, 'entry_type' | 'scope' | 'state_delta'> };

/** Judges the items of a change. Without `contents`, it judges only the form of each hash. */
export function* validationSteps(subject: NewChange, contents = ANY_CONTENTS): Steps<ItemVerdict> {
  const warnings = new Set<string>();
  for (const [kind, item] of itemsIn(newValuesOf(subject))) {
    const name = `${kind} ${item.key}`;
    const isDeclared = item.action === 'Add' || item.action === 'Modify';
    const content = kind === 'files' && isDeclared ? yield* judgeContent(item, contents) : {};
    const missing = kind === 'mounts' && 'entry' in subject ? missingInMount(item) : undefined;
    const mistake = mistakeInItem(kind, item) ?? missing ?? content.mistake;
    if (mistake !== undefined) return { mistake: `${name}: ${mistake}`, warnings: [] };
    const omission = isDeclared ? (omissionOfItem(kind, item) ?? content.omission) : undefined;
    const ignored = kind === 'network' && isDeclared ? ignoredInInterface(item.value ?? '') : undefined;
    if (omission !== undefined) warnings.add(`${name}: pact-node does not get it: ${omission}`);
    else if (ignored !== undefined) warnings.add(`${name}: ${ignored}`);
    else if (content.unchecked !== undefined) warnings.add(`${name}: not checked: ${content.unchecked}`);
    yield;
  }
  const more = warnings.size - WARNINGS_MAX;
  return {
    warnings: [
      ...[...warnings].slice(0, WARNINGS_MAX),
      ...(more > 0 ? [`further warnings: ${String(more)}`] : []),
    ],
  };
}

/** Rollbacks restore what the journal once accepted, and reports describe a machine, so neither has new values. */
function newValuesOf(subject: NewChange): readonly ScopeChange[] {
  if ('change' in subject) {
    const { restores, undoes, values } = subject.change;
    return (restores ?? undoes) === undefined ? values : [];
  }
  const { entry_type, scope, state_delta } = subject.entry;
  return state_delta && (entry_type === 'Commit' || entry_type === 'BootConfig')
    ? [{ scope, state_delta }]
    : [];
}

function* itemsIn(values: readonly ScopeChange[]): Generator<readonly [DeltaKind, DeltaItem]> {
  for (const { node_values = [], state_delta } of values)
    for (const kind of DELTA_KINDS) {
      const own = new Map(
        node_values.filter((each) => each.kind === kind).map((each) => [each.key, each.values]),
      );
      for (const item of state_delta[kind])
        for (const value of own.get(item.key) ?? [item.value]) yield [kind, { ...item, value }];
    }
}

/** Returns what is wrong and an example, or undefined. Any key can be unset. */
export function mistakeInItem(kind: DeltaKind, item: DeltaItem): string | undefined {
  const { action, key, value } = item;
  if (action === 'Unset') return undefined;
  // The name of a removed package becomes an argument of apt or dnf too.
  if (kind === 'packages') return problemOfPackage(key, value ?? '');
  if (action === 'Remove') return undefined;
  if (kind === 'files') return mistakeInFile(item);
  if (kind === 'mounts') return mistakeInMount(item);
  if (value === null) return undefined;
  if (kind === 'kernel') return mistakeInSysctl(key);
  if (kind === 'services') return mistakeInService(key, value);
  return kind === 'network' ? mistakeInInterface(key, value) : undefined;
}

function omissionOfItem(kind: DeltaKind, item: DeltaItem): string | undefined {
  const { action, key, value } = item;
  if (kind === 'packages' || kind === 'gpu') return undefined;
  if (kind === 'files') {
    const spec = fileSpecOf(item);
    const isEmpty = action === 'Add' && !value && (spec.type ?? spec.edit) === undefined;
    return omissionOfPath(key, spec) ?? (isEmpty ? 'it has no content' : undefined);
  }
  // A Modify can take its value from the present item.
  if (action === 'Modify' && !value) return undefined;
  if (value === null) return 'it has no value';
  if (kind === 'mounts') return omissionOfMount(new FstabLine(key, item));
  if (kind === 'kernel') return omissionOfSysctl(key, value);
  if (kind === 'network') return omissionOfInterface(key, value);
  return DECIDED_BY_THE_UNIT.has(stateOf(value)) ? undefined : omissionOfService(key, value);
}

function ruleOf(item: DeltaItem): ContentRule | 'liquid' | undefined {
  const { syntax, template } = fileSpecOf(item);
  if (template === true) return syntax === 'liquid' ? syntax : templateProblem;
  if (item.key === COMMAND_LINE_PATH) return problemOfCommandLine;
  return contentRuleOf(item.key) ?? (syntax === 'json' ? problemOfJson : undefined);
}

function* judgeContent(
  item: DeltaItem,
  contents: KnownContents,
): Steps<Partial<Record<'mistake' | 'omission' | 'unchecked', string | undefined>>> {
  if (item.value === null) return {};
  if (!contents.has(item.value)) {
    const missing = 'the journal does not have the content of this file: store it first';
    return fileSpecOf(item).template === true ? { mistake: missing } : { omission: missing };
  }
  const rule = ruleOf(item);
  if (rule === undefined || contents === ANY_CONTENTS) return {};
  const content = contents.read(item.value);
  if (content === undefined) return { unchecked: 'its content cannot be read here' };
  if (rule === 'liquid')
    return contents.parseLiquid
      ? { mistake: yield* contents.parseLiquid(content) }
      : { unchecked: 'test a Liquid template with loadSite() of @pact-journal/site-config/testing' };
  if (rule === problemOfCommandLine) return { omission: rule(content) };
  // Parsing it in one step would delay the leader's heartbeats.
  if (content.length > FILE_CONTENT_SIZE_BYTES_MAX) return { unchecked: 'its content is larger than 1 MiB' };
  return { mistake: rule(content) };
}
