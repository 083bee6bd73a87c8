/** The rules for a change that has waited, without a server. */
import { encodeCommand, entrySeq, SYSTEM_IDENTITY, type JournalCommand } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import type { RolloutStep } from '@pact-journal/journal-state/internal/rollouts';
import {
  aDelta,
  anIdentity,
  aPolicy,
  JournalFixture,
  restoreFrom,
} from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { permittedStep } from '../../src/rollouts/permitted-step.ts';

const admin = anIdentity({ principal: 'ann', role: 'pact-platform-admin' });
const bob = anIdentity({ principal: 'cert:bob', role: 'pact-ops-a' });
const rolling = { max_down: 1, max_failed: 0 };
const PLAN = { healthy_seconds: 30, rolling, silent_seconds: 90, timeout_seconds: 600, waves: '100%' };

class Site extends JournalFixture {
  constructor() {
    super({ rules: 'newest' });
    this.change({
      moves: [
        { from: null, nodes: ['a1', 'a2', 'a3'], to: 'a' },
        { from: null, nodes: ['b1'], to: 'b' },
      ],
    });
    this.group('a1', 'a2');
  }

  must(command: JournalCommand) {
    expect(this.try(command).result).not.toHaveProperty('reason');
    return entrySeq(this.journal.entryCount - 1);
  }

  change(change: object, fields = {}) {
    return this.must({ type: 'CommitChange', author: admin, change: parseChange(change), ...fields });
  }

  group(...nodes: string[]) {
    this.change({ groups: [{ name: 'g', nodes }] });
  }

  require(fields: object) {
    this.must({ type: 'SetPolicy', author: admin, vcluster_id: 'a', policy: aPolicy('a', fields) });
  }

  start(author = bob, plan = {}) {
    const values = [{ scope: { Group: 'g' }, state_delta: aDelta({ kernel: { 'vm.a': '1' } }) }];
    return this.change({ values }, { author, rollout: { ...PLAN, ...plan } });
  }

  step(rollout: RolloutStep, ...nodes: string[]) {
    return this.must({
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout,
      ...(nodes.length > 0 && { nodes }),
    });
  }

  /** Returns what the leader does when the nodes are ready for a wave. */
  next() {
    const [open] = this.journal.unfinished.rollouts;
    if (open === undefined) throw new Error('no rollout is open');
    const wave = {
      type: 'StepRollout',
      author: SYSTEM_IDENTITY,
      rollout: { id: open.id, step: 'wave' },
    } as const;
    const command = permittedStep(this.journal, open, wave);
    return command?.type === 'StepRollout' ? (command.rollout.reason ?? command.rollout.step) : 'waits';
  }
}

test.each<[string, (site: Site) => unknown, string]>([
  ['requires approval', (site) => site.require({ two_person_approval: true }), 'wave'],
  ['requires a rollout', (site) => site.require({ required_rollout: '1,100%' }), 'wave'],
  ['outside the virtual clusters', (site) => site.group('a1', 'b1'), 'wave'],
  ['was revoked', (site) => site.must({ type: 'RevokeUser', author: admin, name: 'bob' }), 'was revoked'],
])('a waiting change does not start: %s', (reason, meanwhile, afterStart) => {
  const site = new Site();
  const id = site.start();
  site.group('a1', 'a2', 'a3');
  expect(site.next()).toBe('wave');
  meanwhile(site);
  expect(site.next()).toContain(reason);
  site.step({ id, step: 'wave' }, 'a1');
  expect(site.next()).toContain(afterStart);
});

test('an approved change starts, and an administrator may reach any node', () => {
  const [approved, widened] = [new Site(), new Site()];
  approved.require({ two_person_approval: true });
  const pending = approved.start(admin);
  approved.must({
    type: 'DecideApproval',
    approver: { ...admin, principal: 'eve' },
    decision: 'approved',
    pending,
  });
  widened.start(admin);
  widened.group('a1', 'b1');
  expect([approved.next(), widened.next()]).toEqual(['wave', 'wave']);
});

test.each(['pause', 'complete', 'undo'] as const)('a restore holds the reboots after the step %s', (step) => {
  const site = new Site();
  const id = site.start(bob, { reboot: { boot_seconds: 900, max_down: 1 } });
  site.step({ id, step: 'invite' }, 'a1', 'a2');
  site.step({ boots: ['first'], id, step: 'wave' }, 'a1');
  site.step({ id, step });
  site.journal.pauseAfterRestore();
  expect(site.next()).toBe('waits');
  const member = restoreFrom(site.journal.snapshot());
  expect(member.digest()).toBe(site.journal.digest());
  expect(member.rollouts.status(id)?.reason).toContain('a decision after the restore');
  const command = { type: 'StepRollout', author: admin, rollout: { id, step: 'resume' } } as const;
  expect(member.applyBytes(encodeCommand({ command, time: member.clock })).result.type).toBe('EntryAppended');
  site.must(command);
  expect(site.next()).toBe('wave');
});
