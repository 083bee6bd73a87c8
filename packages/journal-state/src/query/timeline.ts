/** Merges entries and audit records into the rows of a timeline. */
import type { Wording } from '../effect/item-words.ts';
import { inSiteWords } from '../config/site-kinds.ts';
import { entryKeys, entryWords, itemsOfDelta } from '../effect/words.ts';
import { activityOf, recordTypeOf } from '../parse/activity.ts';
import { formatChange } from '../parse/change-parts.ts';
import { foldNames } from '../parse/fold-names.ts';
import { nodeSetOf } from '../parse/node-set.ts';
import { formatScope, nodesIn } from '../parse/scope.ts';
import { timestampToMs } from '../timestamp.ts';
import type { AdminOperation, ConfigEntry } from '../types.ts';

/** @internal */
export interface TimelineRow {
  readonly time: string;
  /** An entry type, or the result of `recordTypeOf`. */
  readonly type: string;
  /** A host list, or a wider scope. */
  readonly where: string;
  readonly author: string;
  /** The nodes have reported this. The journal has not verified the author. */
  readonly reported: boolean;
  readonly text: string;
  /** Such as `exit 0`, or `exit 0 on n[1-8], exit 1 on n9`. Empty if it is unknown. */
  readonly result: string;
  /** The entry, or else the first audit record. */
  readonly sequence?: number;
  readonly audit_sequence?: number;
}

/** Equal records of different nodes. */
interface Run {
  readonly first: AdminOperation;
  /** By node. */
  readonly exits: Map<string, number | null>;
  lastMs: number;
}

/** A parallel shell reaches its next node within this time. */
const PAUSE_MS_MAX = 60_000;

/** sudo starts within this time after its command. */
const SUDO_MS_MAX = 10_000;

const timeOf = ({ occurred_at }: AdminOperation): number => timestampToMs(occurred_at) ?? 0;

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);

const among = (wanted: ReadonlySet<string>, nodes: readonly string[]): readonly string[] =>
  wanted.size === 0 ? nodes : nodes.filter((id) => wanted.has(id));

const sessionOf = ({ author, operation_id }: AdminOperation): string =>
  `${operation_id.split('@')[1] ?? operation_id} ${author.reported_by ?? ''}`;
const connectionOf = (operation: AdminOperation): string => sessionOf(operation).replace(/\/\d+/u, '');

/** Gives each command its late exit status. The only command of a connection stands for its login and logout. */
function condensed(operations: readonly AdminOperation[]): readonly AdminOperation[] {
  const kept: AdminOperation[] = [];
  const running = new Map<string, number>();
  const commands = new Map<string, number>();
  for (const operation of operations) {
    const activity = activityOf(operation);
    const at = activity === 'exit' ? (running.get(sessionOf(operation)) ?? -1) : -1;
    const command = kept[at];
    if (command === undefined) kept.push(operation);
    else kept[at] = { ...command, exit_code: operation.exit_code };
    if (activity !== 'command') continue;
    running.set(sessionOf(operation), kept.length - 1);
    commands.set(connectionOf(operation), (commands.get(connectionOf(operation)) ?? 0) + 1);
  }
  return withoutRepeatedSudo(kept).filter(
    (each) => recordTypeOf(each) !== 'ShellSession' || commands.get(connectionOf(each)) !== 1,
  );
}

/** If a command is one call of sudo, it stands for the record of that call. The two quote their words differently. */
function withoutRepeatedSudo(operations: readonly AdminOperation[]): readonly AdminOperation[] {
  const nameOf = ({ detail, scope }: AdminOperation): string =>
    `${formatScope(scope)} ${detail.replaceAll(/['"\\\s]/gu, '')}`;
  const commands = new Map<string, number[]>();
  for (const each of operations)
    if (activityOf(each) === 'command' && commands.get(nameOf(each))?.push(timeOf(each)) === undefined)
      commands.set(nameOf(each), [timeOf(each)]);
  return operations.filter((each) => {
    const times = activityOf(each) === 'sudo' ? (commands.get(nameOf(each)) ?? []) : [];
    const at = times.findIndex((ms) => Math.abs(timeOf(each) - ms) <= SUDO_MS_MAX);
    return at < 0 || times.splice(at, 1).length === 0;
  });
}

/** Returns a function that recognizes a report of drift whose files all have a record. That has the time and the sessions too. */
function hasRecordsIn(operations: readonly AdminOperation[]): (entry: ConfigEntry) => boolean {
  const byNode = new Map<string, AdminOperation[]>();
  for (const each of operations)
    if (activityOf(each) === 'drift' && byNode.get(formatScope(each.scope))?.push(each) === undefined)
      byNode.set(formatScope(each.scope), [each]);
  return ({ entry_type, scope, state_delta, timestamp }) => {
    const items = entry_type === 'DriftDetected' && state_delta !== null ? itemsOfDelta(state_delta) : [];
    const reportMs = timestampToMs(timestamp) ?? 0;
    const isRecent = (record: AdminOperation): boolean =>
      Math.abs((timestampToMs(record.timestamp) ?? 0) - reportMs) <= PAUSE_MS_MAX;
    const records = items.length === 0 ? [] : (byNode.get(formatScope(scope)) ?? []);
    const isOf = ({ detail }: AdminOperation, { key, kind }: (typeof items)[number]): boolean =>
      detail.startsWith(`${kind} ${key} (`);
    // A report repeats the earlier differences that still exist.
    return items.every((item) => records.some((record) => isOf(record, item))) && records.some(isRecent);
  };
}

function runsOf(operations: readonly AdminOperation[], wanted: ReadonlySet<string>): readonly Run[] {
  const runs: Run[] = [];
  const newest = new Map<string, Run>();
  for (const operation of operations) {
    const { author, detail, exit_code, occurred_at, operation_type, scope } = operation;
    const nodes = among(wanted, [...(nodeSetOf(scope) ?? nodesIn(scope))]);
    const key = JSON.stringify([
      operation_type,
      author.principal,
      author.role,
      isReported(operation),
      detail,
    ]);
    const timeMs = timestampToMs(occurred_at) ?? 0;
    let run = nodes.length === 0 ? undefined : newest.get(key);
    if (run === undefined || timeMs - run.lastMs > PAUSE_MS_MAX || nodes.some((id) => run?.exits.has(id))) {
      runs.push((run = { first: operation, exits: new Map(), lastMs: timeMs }));
      if (nodes.length > 0) newest.set(key, run);
    }
    run.lastMs = timeMs;
    for (const id of nodes) run.exits.set(id, exit_code);
  }
  return runs;
}

const isReported = (operation: AdminOperation): boolean =>
  (operation.author.reported_by ?? activityOf(operation)) !== undefined;

function resultOf({ first, exits }: Run): string {
  const codes = [...new Set(exits.values())];
  if (codes.length < 2) return first.exit_code === null ? '' : `exit ${String(first.exit_code)}`;
  const nodesWith = (code: number | null): string =>
    foldNames([...exits.keys()].filter((id) => exits.get(id) === code));
  return codes.map((code) => `exit ${String(code ?? 'unknown')} on ${nodesWith(code)}`).join(', ');
}

function rowOfRun(run: Run): TimelineRow {
  const { first, exits } = run;
  const namesItems = ['drift', 'repair'].includes(activityOf(first) ?? '');
  const isPlainShell = activityOf(first) === undefined && recordTypeOf(first) === 'ShellSession';
  return {
    time: first.occurred_at,
    type: recordTypeOf(first),
    where: exits.size === 0 ? formatScope(first.scope) : foldNames([...exits.keys()]),
    author: first.author.principal,
    reported: isReported(first),
    text: isPlainShell
      ? `${first.operation_type}: ${first.detail}`
      : namesItems
        ? inSiteWords(first.detail)
        : first.detail,
    result: resultOf(run),
    audit_sequence: first.audit_sequence,
  };
}

function rowOfEntry(entry: ConfigEntry, wording: Wording, wanted: ReadonlySet<string>): TimelineRow {
  const { author, change, scope, sequence } = entry;
  const nodes = among(wanted, nodesIn(scope));
  const [words, keys] = [entryWords(entry, wording), entry.assignment ? '' : entryKeys(entry)];
  // Without a message of its author, a rollout has its keys as the message.
  const isRepeated = entry.rollout !== undefined && words.endsWith(keys);
  return {
    time: entry.timestamp,
    type: entry.entry_type,
    where: change ? formatChange(change) : nodes.length === 0 ? formatScope(scope) : foldNames(nodes),
    author: author.principal,
    reported: author.reported_by !== undefined,
    text: [words, isRepeated ? '' : keys].filter(Boolean).join(': ') || (entry.policy_ref ?? ''),
    result: '',
    sequence,
  };
}

/** Returns the rows by time, the oldest first. Equal records of several nodes share a row. `nodes` limits the host lists. @internal */
export function timelineOf(
  entries: readonly ConfigEntry[],
  operations: readonly AdminOperation[],
  { nodes, ...wording }: Wording & { readonly nodes?: readonly string[] | undefined } = {},
): readonly TimelineRow[] {
  const wanted = new Set(nodes);
  const ordered = [...condensed(operations)].sort((a, b) => compare(a.occurred_at, b.occurred_at));
  const hasRecords = hasRecordsIn(operations);
  const rows = [
    ...entries.filter((entry) => !hasRecords(entry)).map((entry) => rowOfEntry(entry, wording, wanted)),
    ...runsOf(ordered, wanted).map(rowOfRun),
  ];
  return rows.sort((a, b) => compare(a.time, b.time));
}
