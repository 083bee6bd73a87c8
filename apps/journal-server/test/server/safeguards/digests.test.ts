/** A member whose state differs from the majority stops booting nodes and leading. A sound member never does. */
import { EventEmitter, once } from 'node:events';
import { journal } from '@pact-journal/journal-proto';
import { expect, onTestFinished, test } from 'vitest';
import { Alarms } from '../../../src/server/alarms/alarms.ts';
import { ReplicaCheck } from '../../../src/server/data-protection/replica-check.ts';
import { log } from './scratch.ts';

/** The response of another member, or undefined if it does not respond. */
type Peer = Partial<journal.GetDigestResponse> | undefined;

const INDEX = 300;
const OWN_MARK = { index: 256, digest: 'own mark' };
const SAME = { digest: 'own' };
const OTHER = { digest: 'other' };

/** Runs the check of member 1. `peers` begins with member 2. */
function memberOne(peers: Peer[], { leaderId = 2, conflicting = [] as number[] } = {}) {
  const events = new EventEmitter();
  const alarms = new Alarms();
  const facts = { nodeId: 1, groupId: 'group', leaderId, appliedIndex: INDEX };
  const members = Array.from({ length: peers.length + 1 }, (_, at) => ({ id: at + 1, grpc: 'address' }));
  let problems = (): readonly { readonly preventsLeading: boolean }[] => [];
  const removals: number[] = [];
  const node = {
    problems: { add: (source: typeof problems) => (problems = source), report: () => undefined },
    status: () => ({ participation: { conflicting } }),
  };
  const machine = {
    state: { digest: () => 'own', entryCount: 0, headHash: '' },
    checkpoints: { lastIndex: OWN_MARK.index, marksAfter: () => [OWN_MARK], atOrBefore: () => OWN_MARK },
    onReplaced: (listener: () => void) => {
      events.on('replaced', listener);
      return () => undefined;
    },
  };
  const ask = ({ id }: { readonly id: number }) =>
    peers[id - 2] === undefined
      ? Promise.reject(new Error('no response'))
      : Promise.resolve(journal.GetDigestResponse.fromPartial({ ...facts, nodeId: id, ...peers[id - 2] }));
  const member = {
    config: { storage: { digestInterval: 0 } },
    facts: () => ({ ...facts, members }),
    group: { node },
    leaderClient: { ask },
    membership: { removed: (index: number) => removals.push(index) },
    machine,
    alarms,
    log,
  };
  const check = new ReplicaCheck(member as never, () => events.emit('round'));
  onTestFinished(() => check.stop());
  const verdict = async () => {
    await once(events, 'round');
    return {
      isRefusing: check.refusal !== undefined,
      canLead: !problems().some(({ preventsLeading }) => preventsLeading),
      alarms: alarms.list().map(({ code }) => code),
    };
  };
  return { verdict, facts, removals, replaceState: () => events.emit('replaced') };
}

const SOUND = { isRefusing: false, canLead: true, alarms: [] };
const WARNS = { ...SOUND, alarms: ['replicaDiffers'] };
const WRONG = { isRefusing: true, canLead: false, alarms: ['digestMismatch'] };
const AHEAD = { appliedIndex: 400, digest: 'later' };

test.each<[string, Peer[], object]>([
  ['all agree', [SAME, SAME], SOUND],
  ['the leader differs from the others', [OTHER, SAME], WARNS],
  ['both others differ', [OTHER, OTHER], WRONG],
  ['the leader differs, and the third member is silent', [OTHER, undefined], WARNS],
  ['two of five differ, and two are silent', [OTHER, OTHER, undefined, undefined], WARNS],
  ['two of four differ, but not the leader', [SAME, OTHER, OTHER], WARNS],
  ['the leader of two members differs', [OTHER], WRONG],
  ['the others are further ahead', [AHEAD, AHEAD], SOUND],
  [
    'the others had another state earlier',
    Array(2).fill({ ...AHEAD, marks: [{ ...OWN_MARK, ...OTHER }] }),
    WRONG,
  ],
  ['the others have another journal', Array(2).fill({ ...OTHER, groupId: 'second' }), SOUND],
])('the verdict of a member if %s', async (_, peers, expected) => {
  expect(await memberOne(peers).verdict()).toEqual(expected);
});

test('members whose logs contradict this one are not compared', async () => {
  expect(await memberOne([OTHER, OTHER], { conflicting: [2, 3] }).verdict()).toEqual(SOUND);
});

test('only a new state ends the refusal, even if later digests are equal', async () => {
  const peers = [OTHER, OTHER];
  const { verdict, facts, replaceState } = memberOne(peers);
  await verdict();
  peers.fill(SAME);
  facts.appliedIndex += 1;
  expect(await verdict()).toEqual(WRONG);
  replaceState();
  expect(await verdict()).toEqual(SOUND);
});

test('a member learns of its removal from its own cluster, and not from another journal', async () => {
  const { verdict, removals } = memberOne([
    { ...AHEAD, removed: true },
    { groupId: 'second', removed: true },
  ]);
  await verdict();
  expect(removals).toEqual([AHEAD.appliedIndex]);
});
