/** The steps of a rollout (`StepRollout`). Each one appends an entry. */
import { canonicalJson } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { mapKinds } from '../parse/delta.ts';
import { sizeLimits } from '../parse/sizes.ts';
import { parseChange } from '../parse/change.ts';
import { entrySeq, refuse } from '../parse/fields.ts';
import { isPlainCommit } from '../parse/rollout.ts';
import { RULES_FOR_BUSY_CLUSTERS, RULES_FOR_OPEN_CHANGES } from '../parse/rules.ts';
import { namesNode, scopeOfNodes } from '../parse/scope.ts';
import { isNodeStep, undoMessage, rolloutName } from '../parse/step-in.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS, type JournalCommand, type NewConfigEntry } from '../types.ts';
import type { NodeStep, RolloutPlan, RolloutStep } from '../rollout-types.ts';
import { appendSpecial, type Appended } from './append.ts';
import { checkAssignment } from './assignment.ts';
import type { ChangeToCommit } from './change.ts';
import { checkParent } from './entry.ts';
import { wholeEntry } from './modify.ts';
import { checkHistory } from './quota.ts';
import { holdsBack } from '../moment/staged.ts';
import { isSystem } from '../policy/system.ts';
import { RESTORE_IDENTITY } from '../rollouts/restored.ts';
import { isPartial, namedBy } from '../intent/merge.ts';

export type StepRollout = Extract<JournalCommand, { readonly type: 'StepRollout' }>;

/** A rollout stores whole items. Its intent remembers the fields that a single `Modify` has named, because it replaces only those. */
function intentOf({ supersedes }: Tables, { intent, state_delta }: NewConfigEntry): NewConfigEntry['intent'] {
  const [only, ...others] = DELTA_KINDS.flatMap(
    (kind) => state_delta?.[kind].map((item) => [kind, item] as const) ?? [],
  );
  return supersedes && only && others.length === 0 && isPartial(...only)
    ? { fields: [...new Set(namedBy(...only))], ...intent }
    : intent;
}

/** Returns the command that rolls out the values of an ordinary commit. @throws JournalStateError */
export function rolloutOfEntry(tables: Tables, entry: NewConfigEntry, rollout: RolloutPlan): ChangeToCommit {
  const { author, entry_type, message, parent, policy_ref, scope, ttl_seconds } = entry;
  const isReported = author.reported_by !== undefined;
  if (tables.rules < RULES_FOR_BUSY_CLUSTERS && (isReported || !isPlainCommit(entry)))
    refuse('entry', 'a Commit without a ttl and a parent, because it is rolled out', entry_type);
  if (isReported || (entry_type !== 'Commit' && entry_type !== 'BootConfig'))
    refuse('entry', 'a Commit or a BootConfig, because it is rolled out', entry_type);
  checkParent(tables, entry);
  const whole = wholeEntry(tables, entry).state_delta;
  const state_delta = mapKinds((kind) =>
    (whole?.[kind] ?? []).map(({ action, key, spec, value }) => ({
      action: action === 'Modify' ? 'Add' : action,
      key,
      value,
      ...(spec === undefined ? {} : { spec }),
    })),
  );
  return {
    author,
    change: parseChange({ intent: intentOf(tables, entry), values: [{ scope, state_delta }] }),
    ...(message === undefined ? {} : { message }),
    ...(policy_ref === null ? {} : { policy_ref }),
    parent,
    rollout,
    ttl_seconds,
    type: 'CommitChange',
  };
}

/** @throws JournalStateError with the code of the broken rule. Then nothing has changed */
export function stepRollout(tables: Tables, command: StepRollout): Appended {
  const { change, end, held, id, plan, reached, waves } = checkStep(tables, command);
  const { author, nodes = [] } = command;
  // A second abort ends the drains and reboots of the undo. After the commit, an abort ends the catch-up.
  const rollout: RolloutStep =
    end !== undefined && command.rollout.step === 'undo'
      ? { id, reason: command.rollout.reason ?? 'aborted', step: 'settle' }
      : withKept(tables, reached, command.rollout);
  const name = rolloutName(id);
  const append = (fields: Partial<NewConfigEntry>, carried = {}): Appended =>
    appendSpecial(tables, { ...NOTE, author, ...fields }, { ...carried, rollout });
  if (isNodeStep(rollout.step)) {
    const message = `${name}: ${NODE_STEP_WORDS[rollout.step]}`;
    return append({ entry_type: 'ServiceLifecycle', message, scope: scopeOfNodes(nodes) });
  }
  switch (rollout.step) {
    case 'pause':
    case 'resume':
      return append({
        message: `${name} ${rollout.step}d${(end ?? rollout.unknown) !== undefined && rollout.reason ? `: ${rollout.reason}` : ''}`,
      });
    case 'rest':
      return append({ message: `${name} has reached all running nodes` });
    case 'wave': {
      // The entry gives its nodes a new version, but no values. They get these from the rollout.
      const message = `${name}: wave ${String(waves.length + 1)}`;
      const appended = append({ entry_type: 'Commit', message, scope: scopeOfNodes(nodes) });
      for (const shared of sharedWavesOf(command)) stepRollout(tables, shared);
      return appended;
    }
    case 'acknowledge':
    case 'replace':
    case 'rebase':
      return refuse('rollout.step', 'a step that a command can take', rollout.step);
    case 'reboot': {
      const message = `${name}: reboot into the old configuration`;
      return append({ entry_type: 'ServiceLifecycle', message, scope: scopeOfNodes(nodes) });
    }
    case 'settle':
      if (tables.rollouts.catchingUp.has(id))
        return append({
          message: `${name} waits for no more nodes: ${rollout.reason ?? `all ${tables.rules < RULES_FOR_OPEN_CHANGES ? '' : 'that pact-node can check '}have caught up`}`,
        });
      if (held === undefined && plan.reboot === undefined)
        return append({
          message: `${name}: the review of its undo has ended${rollout.reason ? `: ${rollout.reason}` : ''}`,
        });
      return append({
        message: `${name} ${plan.reboot ? 'reboots' : 'drains'} no more nodes: ${rollout.reason ?? 'all are back'}`,
      });
    case 'complete': {
      const {
        author: starter,
        intent,
        message = name,
        parent,
        policy_ref,
        ttl_seconds,
      } = tables.entries.get(id);
      return append(
        {
          author: starter,
          entry_type: 'Commit',
          ...(intent && { intent }),
          message,
          parent,
          policy_ref,
          ttl_seconds,
        },
        { change },
      );
    }
    case 'revert':
    case 'undo': {
      const isLate = rollout.step === 'revert';
      const message = isLate ? `${name}: undone after a drain` : undoMessage(rollout);
      if (reached.size === 0) return append({ message });
      // The change was never committed, so going back to the entry before only ends the rollout for these nodes.
      const parent = entrySeq(tables.entries.length - 1);
      return append({
        entry_type: 'Rollback',
        message,
        parent,
        scope: scopeOfNodes(isLate ? nodes : reached.keys()),
      });
    }
  }
}

/** Under the older rules, a drained node without a recorded result reverts at once. The entry shows which rule applies. */
function withKept({ rules }: Tables, reached: ActiveRollout['reached'], step: RolloutStep): RolloutStep {
  if (step.step !== 'undo' || rules < RULES_FOR_OPEN_CHANGES) return step;
  if (![...reached.values()].some(({ drains }) => drains)) return step;
  // The log hashes the fields in the order given, so they must be sorted.
  return JSON.parse(canonicalJson({ kept: 'reboot', ...step })) as RolloutStep;
}

/** A node must get all changes of a shared reboot at once, or it could reboot without some of them. */
const sharedWavesOf = ({
  author,
  nodes = [],
  rollout: { boots = [], id: lead, shared = [] },
}: StepRollout): readonly StepRollout[] =>
  [...new Set(shared)]
    .filter((id) => id !== lead)
    .map((id) => ({ author, nodes, rollout: { boots, id, lead, step: 'wave' }, type: 'StepRollout' }));

/** Pauses a rollout in any state, even during its undo. Each member that restores the same point appends the same entry. */
export function pauseAfterRestore(tables: Tables, id: number): void {
  const { rules } = tables;
  const message = `${rolloutName(id)} paused: it was unfinished at the point of a restore`;
  tables.past.command += 1;
  tables.rules = tables.featureLevel;
  appendSpecial(tables, { ...NOTE, author: RESTORE_IDENTITY, message }, { rollout: { id, step: 'pause' } });
  tables.rules = rules;
}

const NODE_STEP_WORDS: Readonly<Record<NodeStep, string>> = {
  enlist: 'needs a drain',
  invite: 'drain',
  prepare: 'prepare to switch together',
  pass: 'passed',
  aside: 'set aside',
  observe: 'observe a sample',
  reserve: 'stays drained for it',
  release: 'released',
};

export const NOTE = {
  emergency_reason: null,
  entry_type: 'PolicyUpdate',
  parent: null,
  policy_ref: null,
  scope: 'Global',
  state_delta: null,
  ttl_seconds: null,
} as const;

/** @throws JournalStateError with the code of the broken rule */
export function checkStep(tables: Tables, command: StepRollout): ActiveRollout {
  const { after, author, nodes, rollout } = command;
  const { id, step } = rollout;
  const wrong = (what: string): never => {
    throw new JournalStateError('rolloutChanged', `${rolloutName(id)} ${what}`);
  };
  const isAfterUndo = step === 'reboot' || step === 'revert' || step === 'settle';
  const catchingUp =
    step === 'reboot' || step === 'revert' || step === 'complete'
      ? undefined
      : tables.rollouts.catchingUp.get(id);
  const returning = tables.rollouts.returning.get(id);
  // Only a restore can pause an undo.
  const resumesUndo = step === 'resume' && returning?.isPaused === true;
  const active =
    tables.rollouts.active.get(id) ??
    catchingUp ??
    (isAfterUndo ||
    ['undo', 'invite', 'reserve', 'release'].includes(step) ||
    (step === 'pass' && tables.rules >= RULES_FOR_OPEN_CHANGES) ||
    (step === 'observe' && returning?.survey?.reviews === true) ||
    resumesUndo
      ? returning
      : undefined);
  const end = tables.rollouts.all.get(id)?.end;
  if (active === undefined)
    return wrong(end === undefined ? 'does not exist' : `has ended with entry ${String(end)}`);
  if (isAfterUndo && end === undefined) wrong('is not undone');
  if (step === 'resume' && !active.isPaused) wrong('is not paused');
  if (active.isPaused && !['resume', 'undo', 'settle', 'pass', 'aside', 'observe'].includes(step))
    wrong('is paused');
  if (step === 'undo' && catchingUp !== undefined && holdsBack(tables, catchingUp))
    wrong(
      `is committed, and an abort would change nodes under their jobs: pause it, or revert it with "pact-journal rollback --change ${String(end)}"`,
    );
  if (after !== undefined && after !== active.last) wrong(`has continued with entry ${String(active.last)}`);
  if (step === 'pause' || step === 'resume') checkHistory(tables, author);
  if (step === 'pause' || step === 'resume' || step === 'undo') return active;
  if (!isSystem(author))
    throw new JournalStateError('principalNotAllowed', 'author: only the journal lets a rollout continue');
  if (step === 'reboot' && nodes?.every((name) => active.reached.has(name)) !== true)
    refuse('nodes', 'nodes of its waves', nodes?.length);
  if (step === 'release') return nodes === undefined ? refuse('nodes', 'the released nodes', nodes) : active;
  if (step === 'revert' || step === 'reserve' || (step === 'invite' && tables.rollouts.returning.has(id)))
    return nodes?.every((name) => active.waiting?.has(name)) === true
      ? active
      : refuse('nodes', 'nodes that still have its change', nodes?.length);
  if (isAfterUndo) return active;
  if (step === 'rest') return catchingUp ?? wrong('is not committed');
  if (step === 'observe')
    return nodes?.length === 1 && nodes[0] === rollout.survey?.observer
      ? active
      : refuse('nodes', 'the observer of the survey', nodes?.length);
  if (isNodeStep(step)) {
    const isResult = step === 'pass' || step === 'aside';
    const fits = active.waiting && nodes?.every((name) => active.reached.has(name) === isResult);
    return fits === true ? active : refuse('nodes', `nodes that can take the step ${step}`, nodes?.length);
  }
  if (step === 'complete') {
    const deadline = tables.expiryOf(id);
    if (deadline !== undefined && deadline <= tables.clock) wrong('has expired');
    for (const move of active.change.moves)
      for (const name of move.nodes) checkAssignment(tables, name, move.to);
    return active;
  }
  if (nodes === undefined || rollout.off?.every((name) => namesNode({ Nodes: nodes }, name)) === false)
    return refuse('nodes', 'all nodes of the wave', nodes?.length);
  for (const shared of sharedWavesOf(command)) checkStep(tables, shared);
  const { listedNodes } = sizeLimits(tables.rules);
  if (active.reached.size + nodes.length > listedNodes)
    wrong(`cannot have more than ${String(listedNodes)} nodes`);
  const taken = nodes.find((name) =>
    active.plan.rolling ? active.reached.has(name) : tables.rollouts.of(name) !== undefined,
  );
  return taken === undefined ? active : wrong(`cannot add node ${taken}, which is in a rollout already`);
}
