/** A group in memory with scripted compute nodes in the virtual cluster `lab`. Time passes only in `site.pass`. */
import type { WaitProgress } from '@pact-journal/boot-files/internal/protocol';
import { fromJson, journal, toJson } from '@pact-journal/journal-proto';
import { nodesIn, RULES_NEWEST, type JournalCommand } from '@pact-journal/journal-state';
import type { ChangeOutcome, DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import type { ListedRollout } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, vi } from 'vitest';
import {
  aUser,
  MemoryGroup,
  MemoryNode,
  type BundleContent,
  type OpenWait,
} from '../src/internal/testing.ts';

type Header = BundleContent['header'];
type Script = (header: Header) => Partial<WaitProgress>;
type Items = Parameters<typeof aCommit>[1];

export const ADMIN = aUser('root@example.org');
export const SYSCTL: Items = { kernel: { 'vm.a': '1' } };

/** The node reports this state for each check, and drains at once. */
export const checks =
  (state: 'checking' | 'passed' | 'failed', output = ''): Script =>
  ({ rollout, turn }) => ({
    check: rollout && { rollout: rollout.id, state, output },
    turn: turn && { entry: turn.entry, state: turn.task === 'drain' ? 'drained' : 'idle' },
  });

/** The node has a job without an end. */
export const hasJob: Script = ({ turn }) => ({ turn: turn && { entry: turn.entry, state: 'busy' } });

/** It takes each bundle at once, and reports what its script returns. After an error, it stays away. */
export class ScriptedNode {
  readonly requests: MemoryNode;
  header: Header | undefined;
  #script: Script = checks('passed');
  #memberId = 1;
  #wait: OpenWait | undefined;

  constructor(name: string, group: MemoryGroup) {
    this.requests = new MemoryNode(name, () => group.member(this.#memberId));
  }

  follow(script = this.#script, memberId = this.#memberId): this {
    this.switchOff();
    this.#script = script;
    this.#memberId = memberId;
    const { header } = this.requests.fetch(this.header);
    this.header = header;
    const progress = {
      stamp: header.stamp,
      applied: header.sequence,
      problems: [],
      level: RULES_NEWEST,
      boot: 'a1',
    };
    this.#wait = this.requests.wait({ ...progress, ...script(header) }, (status) => {
      if (status === 412 || status === 204) this.follow();
    });
    return this;
  }

  switchOff(): void {
    this.#wait?.close();
  }
}

interface SiteOptions {
  readonly members?: number;
  readonly nodes?: readonly string[];
  readonly policy?: object;
}

export async function aSite({ members = 1, nodes: names = ['n1', 'n2', 'n3'], policy }: SiteOptions = {}) {
  const warnings: string[] = [];
  const group = await MemoryGroup.start({ size: members, onWarning: (message) => warnings.push(message) });
  onTestFinished(() => group.stop());
  const { timers } = group;
  const nodes = new Map<string, ScriptedNode>();
  const author = anIdentity();

  const site = {
    group,
    timers,
    warnings,
    get state() {
      return group.leader.state;
    },
    pass: (seconds: number) => timers.advance(seconds * 1000),
    /** Corrects the leader's time of the journal, as NTP can. */
    setClockBack(ms: number) {
      const { clock } = group.leader.host;
      const now = clock.now.bind(clock);
      vi.spyOn(clock, 'now').mockImplementation(() => now() - ms);
    },
    /** The followers apply the command a moment later. */
    async commit(command: JournalCommand) {
      const { sequence = -1 } = await group.run(group.leader.host.writer.submitOwn(command));
      return sequence;
    },
    setPolicy: (fields?: object) =>
      site.commit({
        type: 'SetPolicy',
        author,
        vcluster_id: 'lab',
        policy: aPolicy('lab', { rollout: '1,100%', ...fields }),
      }),
    /** Adds a node that is switched off. */
    async assign(name: string, vcluster_id = 'lab') {
      await site.commit({ type: 'AssignNode', author, node_id: name, vcluster_id });
      await timers.advance(members > 1 ? 100 : 0);
      return site.node(name);
    },
    node(name: string) {
      const node = nodes.get(name) ?? new ScriptedNode(name, group);
      nodes.set(name, node);
      return node;
    },
    async store(text: string) {
      const request = journal.StoreContentRequest.create({
        content: Buffer.from(text),
        targetsChecked: true,
      });
      return (await group.run(group.leader.call(ADMIN, journal.FileServiceDefinition.storeContent, request)))
        .hash;
    },
    async request(fields: Partial<journal.SubmitChangeRequest>, options: DeliveryOptions = {}, user = ADMIN) {
      const request = { ...journal.SubmitChangeRequest.create({ options: toJson(options) }), ...fields };
      return group.run(group.leader.call(user, journal.ChangeServiceDefinition.submitChange, request));
    },
    /** Returns the number of the rollout, or of the commit. */
    async submit(items = SYSCTL, options: DeliveryOptions = {}, user = ADMIN, message?: string) {
      const entry = aCommit({ VCluster: 'lab' }, items, message === undefined ? {} : { message });
      const { result } = await site.request(
        { subject: { $case: 'entry', value: toJson(entry) } },
        options,
        user,
      );
      return fromJson<ChangeOutcome>(result, 'result').sequence ?? -1;
    },
    steer: (sequence: number, action: string) =>
      group.run(
        group.leader.call(
          ADMIN,
          journal.RolloutServiceDefinition.steerRollout,
          journal.SteerRolloutRequest.create({ sequence, action }),
        ),
      ),
    async status(sequence: number) {
      const { listRollouts } = journal.RolloutServiceDefinition;
      const { rollouts } = await group.run(group.leader.call(ADMIN, listRollouts, { sequence, ended: 1 }));
      return fromJson<ListedRollout>(rollouts[0] ?? new Uint8Array(), 'rollout');
    },
    /** Returns the steps of a rollout after its start, each with its nodes. */
    steps: (id: number) =>
      [...site.state.entries({})].flatMap(({ rollout, scope }) =>
        rollout !== undefined && rollout.step !== 'start' && rollout.id === id
          ? [
              rollout.step,
              ...(['complete', 'rest', 'settle', 'pause', 'resume'].includes(rollout.step)
                ? []
                : nodesIn(scope)),
            ].join(' ')
          : [],
      ),
    /** Lets time pass until the rollout has taken this step, and returns the seconds. Returns Infinity after `most`, or else fails after three hours. */
    async secondsUntil(id: number, step: string, most?: number) {
      const startMs = timers.now();
      const isTaken = await timers.advance((most ?? 10_800) * 1000, () =>
        site.steps(id).some((each) => each.startsWith(step)),
      );
      if (most === undefined) expect(isTaken, `${step} follows ${site.steps(id).join()}`).toBe(true);
      return isTaken ? (timers.now() - startMs) / 1000 : Infinity;
    },
  };
  for (const name of names) (await site.assign(name)).follow();
  await site.setPolicy(policy);
  await site.pass(1);
  return site;
}

export type Site = Awaited<ReturnType<typeof aSite>>;
