/** Seeded histories of two tenants. Each key of `lab` also exists elsewhere, and only the values of `other` contain `hidden`. */
import { SYSTEM_IDENTITY, type JournalCommand, type StateDelta } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { nativeSha256 } from '@pact-journal/journal-state/node';
import {
  aCommit,
  aDelta,
  anEntry,
  anIdentity,
  aPolicy,
  aRollback,
  JournalFixture,
  nodes,
} from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { valuesIn, type NodeValues } from '../../../../tests/support/log-copy.ts';

/** The first two start in `lab`, and move. The last one never leaves `other`. */
export const NODES = ['n1', 'n2', 'n3', 'hidden1'];
const MOVING = NODES.slice(0, 3);
const author = anIdentity({ principal: 'ann' });
const PLAN = { healthy_seconds: 30, silent_seconds: 90, timeout_seconds: 600, waves: '1,100%' };

export class History extends JournalFixture {
  /** What the journal has answered for each node right after a command, by the newest sequence at that time. */
  readonly answers = new Map<number, Record<string, NodeValues>>();
  readonly #numbers: number[];
  #count = 0;

  constructor(seed: number) {
    // The files have no stored contents.
    super({ rules: 'newest', sha256: nativeSha256, onWarning: () => undefined });
    this.#numbers = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 8_000 });
    this.try({ type: 'RaiseFeatureLevel' });
    for (const id of NODES) this.assign(id, ['n1', 'n2'].includes(id) ? 'lab' : 'other');
  }

  pick<Item>(...items: readonly Item[]): Item {
    return items[(this.#numbers[(this.#count += 1)] ?? 0) % items.length] as Item;
  }

  /** Applies one command. The journal refuses some, for example an undo without a rollout. */
  next(): void {
    const before = this.journal.entryCount;
    const command = this.#command();
    if (command !== undefined) this.try(command);
    if (this.journal.entryCount === before) return;
    const { journal } = this;
    const of = (Node: string) =>
      valuesIn(journal.rollouts.configWithWave(journal.effectiveConfig({ Node }), { Node }));
    this.answers.set(journal.entryCount - 1, Object.fromEntries(NODES.map((id) => [id, of(id)])));
  }

  #items(isHidden: boolean, canModify: boolean) {
    const number = String(this.#count);
    const word = isHidden ? `hidden${number}` : number;
    const [kind, key, item] = this.pick<readonly [string, string, object]>(
      ['kernel', this.pick('vm.a', 'vm.b'), { value: word }],
      ['kernel', 'vm.a', { value: word }],
      [
        'files',
        '/etc/a',
        { value: `sha256:${number.padStart(64, '0')}`, spec: { mode: 0o640, owner: `u${word}:root` } },
      ],
      [
        'files',
        '/etc/a',
        canModify
          ? { action: 'Modify', value: null, spec: { mode: this.pick(0o600, 0o644) } }
          : { value: null, spec: { type: 'directory' } },
      ],
      [
        'mounts',
        '/a',
        {
          value: `fs:/${word}`,
          spec: { fs_type: 'nfs', source: `fs:/${word}`, options: 'ro', read_only: true },
        },
      ],
      [
        'network',
        'eth0',
        { value: this.pick(`mtu=${number} dns=10.0.0.7`, `inherit=yes mtu=${number}`, 'inherit=yes dns=') },
      ],
    );
    const given = this.pick(
      item,
      item,
      item,
      { action: 'Remove', value: null },
      { action: 'Unset', value: null },
    );
    return { [kind]: { [key]: { action: 'Add', ...given } } };
  }

  #command(): JournalCommand | undefined {
    const { journal } = this;
    const Node = this.pick(...MOVING);
    const scopes = [
      'Global',
      'Global',
      { VCluster: 'lab' },
      { VCluster: 'other' },
      { Node },
      { Node: 'hidden1' },
    ] as const;
    const scope = this.pick(...scopes, nodes('n1', 'n2', 'n3'));
    const items = (of?: unknown) =>
      this.#items(/other|hidden/u.test(JSON.stringify(of ?? scope)), of === undefined);
    const earlier = Math.max(0, journal.entryCount - this.pick(2, 3, 6, 12, 30));
    const rollout = this.pick(
      {},
      {},
      { rollout: { ...PLAN, rolling: { max_down: 9, max_failed: 9 } } },
      { rollout: PLAN },
    );
    const change = (parts: object): JournalCommand => ({
      type: 'CommitChange',
      author,
      change: parseChange({ groups: [], moves: [], values: [], ...parts }),
      supersedes: true,
      ...rollout,
    });
    const append = (entry: ReturnType<typeof aCommit>): JournalCommand => ({
      type: 'AppendEntry',
      entry,
      supersedes: true,
      ...rollout,
    });
    const commit = () => append(aCommit(scope, items(), { author, ttl_seconds: this.pick(null, null, 900) }));
    const rollback = (state_delta: StateDelta | null = null): JournalCommand | undefined => {
      const entry = aRollback(scope, earlier, { state_delta });
      if (!('rollout' in rollout) || earlier >= journal.entryCount)
        return { type: 'AppendEntry', entry, supersedes: true };
      const staged = toEnd(journal.config.stagedRollbackSteps(entry, rollout.rollout));
      return typeof staged === 'string' ? undefined : { ...staged, supersedes: true };
    };
    const from = journal.assignment(Node) ?? null;
    const to = from === 'lab' ? this.pick('other', 'other', null) : 'lab';
    const members = this.pick(['n1'], ['hidden1', 'n1'], ['n2', 'n3'], ['hidden1'], null);
    const step = () => this.#step();
    return this.pick<() => JournalCommand | undefined>(
      commit,
      commit,
      commit,
      rollback,
      rollback,
      step,
      step,
      step,
      step,
      () => rollback(aDelta({ kernel: { 'vm.a': { action: 'Unset' } } })),
      () => ({
        type: 'AppendEntry',
        entry: aCommit({ Node }, items({ Node }), {
          entry_type: this.pick('BootConfig', 'AutoConverge', 'DriftDetected'),
        }),
      }),
      () =>
        change({
          values: [{ Group: this.pick('g', 'h') }, scope].map((each) => ({
            scope: each,
            state_delta: aDelta(items(each)),
          })),
        }),
      () => change({ groups: [{ name: this.pick('g', 'h'), nodes: members, order: this.pick(0, 1) }] }),
      () => ({ type: 'SetGroup', author, name: this.pick('g', 'h'), node_ids: members }),
      () => change({ moves: [{ from, nodes: [Node], to }] }),
      () => ({
        type: 'AssignNode',
        node_id: Node,
        vcluster_id: to,
        ...this.pick({ author }, { author }, {}),
      }),
      () =>
        this.pick(undefined, { type: 'AssignNode', node_id: Node, vcluster_id: null, author, remove: true }),
      () => this.#undo(earlier),
      () => this.#decision(),
      () => {
        this.advance(500);
        return journal.dueExpirations(this.time)[0];
      },
      () => ({
        type: 'AppendEntry',
        entry: anEntry({ entry_type: 'ExecLog', scope: { Node }, state_delta: null }),
      }),
    )();
  }

  #undo(sequence: number): JournalCommand | undefined {
    const { entry_type, rollout } = this.journal.entry(sequence) ?? {};
    if (entry_type !== 'Commit' || (rollout?.step ?? 'complete') !== 'complete') return undefined;
    return {
      type: 'CommitChange',
      author,
      change: toEnd(this.journal.config.inverseSteps(sequence as never)),
    };
  }

  /** Requires a second person for a short time. */
  #decision(): JournalCommand {
    const [waiting] = this.journal.approvals(this.time).filter(({ expired }) => !expired);
    const approver = anIdentity({ principal: 'bob' });
    if (waiting !== undefined)
      return {
        type: 'DecideApproval',
        pending: waiting.sequence,
        approver,
        decision: this.pick('approved', 'approved', 'rejected'),
      };
    const two_person_approval =
      !this.journal.policy('lab').two_person_approval && this.pick(true, false, false);
    return { type: 'SetPolicy', author, vcluster_id: 'lab', policy: aPolicy('lab', { two_person_approval }) };
  }

  #step(): JournalCommand | undefined {
    const { open, returning } = this.journal.rollouts.facts;
    const rollout = this.pick(...open, ...returning);
    if (rollout === undefined) return undefined;
    const steps = ['enlist', 'invite', 'wave', 'wave', 'wave', 'complete', 'complete', 'undo'] as const;
    const step = rollout.end === undefined ? this.pick(...steps) : this.pick('wave', 'revert', 'settle');
    const hasNodes = !['complete', 'undo', 'settle'].includes(step);
    return {
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout: { id: rollout.id, step },
      ...(hasNodes && { nodes: this.pick(['n1'], ['n2'], ['n2', 'n3']) }),
    };
  }
}
