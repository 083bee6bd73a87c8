/** A journal in which several people make changes, and the commands that their clients send. */
import { hash } from 'node:crypto';
import { expect } from 'vitest';
import {
  SYSTEM_IDENTITY,
  type DeltaKind,
  type JournalCommand,
  type NewConfigEntry,
} from '../../src/index.ts';
import { nativeSha256 } from '../../src/node/index.ts';
import { parseChange } from '../../src/parse/change.ts';
import type { RolloutStep } from '../../src/rollout-types.ts';
import {
  aCommit,
  aDelta,
  anIdentity,
  aPolicy,
  JournalFixture,
  node,
  vcluster,
} from '../../src/testing/index.ts';
import type { ScopeChange, VClusterPolicy } from '../../src/types.ts';

export type AnyScope = ScopeChange['scope'];
export type Items = NonNullable<Parameters<typeof aDelta>[0]>;
export type Options = Partial<NewConfigEntry>;
type CommitChange = Extract<JournalCommand, { readonly type: 'CommitChange' }>;
export type Commit = CommitChange | Extract<JournalCommand, { readonly type: 'AppendEntry' }>;

export const [A, N1, GROUP] = [vcluster('a'), node('n1'), { Group: 'g' }];
export const HOUR = 3600;
export const OF_SITE = { policy_ref: 'site:s' };
const author = anIdentity({ principal: 'ann' });

export const sysctl = (value: string | null): Items => ({ kernel: { 'vm.a': value } });
export const unset = (kind: DeltaKind, key: string): Items => ({ [kind]: { [key]: { action: 'Unset' } } });
export const valuesIn = (scope: AnyScope, items: Items): object => ({
  values: [{ scope, state_delta: aDelta(items) }],
});
export const policyOf = (fields: object, vcluster_id = 'a'): object => ({
  policies: [{ fields, vcluster_id }],
});

export const change = (parts: object, over: Partial<CommitChange> = {}): Commit => ({
  type: 'CommitChange',
  author,
  change: parseChange(parts),
  ...over,
});

export const set = (scope: AnyScope, items: Items, options: Options = {}): Commit =>
  scope !== 'Global' && 'Group' in scope
    ? change({ ...valuesIn(scope, items), intent: options.intent })
    : { type: 'AppendEntry', entry: aCommit(scope, items, { author, ...options }) };

/** Sets the named fields. Without names, the policy is whole, as older clients send it. */
export const setPolicy = (policy: Partial<VClusterPolicy>, fields?: readonly string[]): JournalCommand => ({
  type: 'SetPolicy',
  author,
  vcluster_id: 'a',
  policy: aPolicy('a', policy),
  ...(fields && { fields }),
});

export const rolledOut = (command: Commit): Commit => ({
  ...command,
  rollout: {
    healthy_seconds: 30,
    silent_seconds: 90,
    timeout_seconds: 600,
    waves: '1,100%',
    rolling: { max_down: 1, max_failed: 1, queue: true },
  },
});

/** Matches the refusal that names this entry and its author. */
export const conflictWith = (sequence: number): RegExp =>
  new RegExp(`^previousChanged: .*: entry ${String(sequence)} by ann has changed it`, 'u');

/** The virtual cluster `a` and the group `g` have the compute nodes n1 and n2. */
export class Site extends JournalFixture {
  constructor(rules: number | 'newest' = 'newest') {
    super({ rules, sha256: nativeSha256 });
    const nodes = ['n1', 'n2'];
    this.run(change({ moves: [{ from: null, nodes, to: 'a' }], groups: [{ name: 'g', nodes }] }));
  }

  get newest(): number {
    return this.journal.entryCount - 1;
  }

  /** The options of a client that has seen all entries until now. */
  get seen(): Options {
    return { intent: { base: this.newest } };
  }

  /** Returns `accepted`, or the code and the reason. A dry run must agree, and a refusal must store nothing. */
  outcome(command: JournalCommand): string {
    const stored = (): unknown => [this.journal.headHash, this.journal.contentRevision];
    const [before, dryRun] = [stored(), this.journal.check(command, this.time)];
    const { result } = this.try(command);
    expect(dryRun).toEqual(result.type === 'ValidationError' ? result : undefined);
    if (result.type !== 'ValidationError') return 'accepted';
    expect(stored()).toEqual(before);
    return `${result.code}: ${result.reason}`;
  }

  /** Returns the sequence of the entry or the request. Throws if the command is refused. */
  run(command: JournalCommand): number {
    const { result } = this.try(command);
    if (result.type === 'ValidationError') throw new Error(`${result.code}: ${result.reason}`);
    return result.type === 'Ok' ? this.newest : result.sequence;
  }

  requireApproval(): void {
    this.run(setPolicy({ two_person_approval: true }));
  }

  step(id: number, step: RolloutStep['step'], nodes?: readonly string[]): void {
    this.run({
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout: { id, step },
      ...(nodes && { nodes }),
    });
  }

  /** Returns the hash of the content. */
  store(text: string, secret?: true): string {
    this.run({ type: 'StoreContent', author, data: btoa(text), ...(secret && { secret }) });
    return `sha256:${hash('sha256', text)}`;
  }

  /** Returns the value that n1 gets. */
  value(kind: DeltaKind = 'kernel', key = 'vm.a'): string | undefined {
    return this.journal.effectiveItem(N1, kind, key)?.value ?? undefined;
  }

  /** Returns the content of a file of n1. */
  text(path: string): string {
    return new TextDecoder().decode(this.journal.fileContent(this.value('files', path) ?? ''));
  }
}
