/** Describes what a rollout does to the nodes, and finds the plans that cannot work. */
import { DOWNGRADE_NOTE } from '@pact-journal/boot-files/internal/protocol';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import {
  planWords,
  POLICY_ADVICE,
  type ChangeDelivery,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import type { Demand } from './demands.ts';
import type { Compared } from './describe.ts';
import { adoptionNotes } from './downgrades.ts';
import { hostsOf, nodesAmong } from './findings.ts';
import { managesPackages, type NodeContacts, type Note } from './notes.ts';

const REASONS_MAX = 20;

export const generalNote = (text: string): Note => ({ topic: 'rollout', text, nodes: '', node_count: 0 });

export function summaryOf({ note, plan }: Pick<ChangeDelivery, 'note' | 'plan'>): readonly Note[] {
  const text = plan ? `this will be a rollout in ${planWords(plan)}` : note;
  return text === undefined ? [] : [generalNote(text)];
}

const STRICT = `this rollout is strict: each wave drains as a whole and waits for all of its jobs, and one failure reverts the change. To keep jobs running, ${POLICY_ADVICE}`;

/** New and retired nodes take no part in a rollout. */
const takesPart = ({ before, after }: Compared, id: ComputeNodeId): boolean =>
  before.version.assignment(id) !== undefined && after.version.assignment(id) !== undefined;

/** Returns the first demands of a type, each with its nodes. */
function* demanded(
  compared: Compared,
  wanted: Exclude<Demand['type'], 'package'>,
  isWanted: (id: ComputeNodeId) => boolean = () => true,
): Steps<Note[]> {
  const notes: Note[] = [];
  for (const { type, text, whom } of compared.findings.demands.values()) {
    if ((type === 'package' ? 'drain' : type) !== wanted || notes.length === REASONS_MAX) continue;
    const nodes = yield* nodesAmong(
      whom,
      (id) =>
        takesPart(compared, id) &&
        isWanted(id) &&
        (type !== 'package' || managesPackages(compared.after, id)),
    );
    if (nodes.size > 0) notes.push({ topic: 'rollout', text, ...(yield* hostsOf(nodes)) });
  }
  return notes;
}

function* whyTogether(compared: Compared, { rolling }: RolloutPlan): Steps<string | undefined> {
  return rolling?.together ? '--together' : (yield* demanded(compared, 'together'))[0]?.text;
}

const optionThatDrains = ({ reboot, rolling }: RolloutPlan): string | undefined =>
  reboot && !reboot.nodes ? '--reboot' : rolling ? rolling.drain && '--drain' : 'the strict rollout';

/** Returns which nodes drain and why, and whether they switch together. */
export function* rolloutNotes(compared: Compared, plan: RolloutPlan): Steps<Note[]> {
  const option = optionThatDrains(plan);
  const drains = option === undefined ? yield* demanded(compared, 'drain') : [];
  if (option !== undefined) {
    const all = yield* nodesAmong(compared.findings.affected, (id) => takesPart(compared, id));
    if (all.size > 0) drains.push({ topic: 'rollout', text: option, ...(yield* hostsOf(all)) });
  }
  const together = plan.rolling && (yield* whyTogether(compared, plan));
  return [
    ...(plan.rolling ? [] : [generalNote(STRICT)]),
    ...(together === undefined ? [] : [generalNote(`all nodes switch together because of ${together}`)]),
    ...drains.map((note) => ({ ...note, text: `will drain because of ${note.text}` })),
    ...(drains.length === 0
      ? [generalNote(`no ${plan.reboot ? 'other ' : ''}node will drain: jobs keep running`)]
      : []),
  ];
}

const DISKLESS =
  'a diskless node might not have saved the previous packages, and then fails if the mirror has dropped them: add --reboot, so that it returns to its image';

/** Warns of the diskless nodes that must revert adopted updates without a reboot. */
export function* disklessNotes(
  { after, before, findings }: Compared,
  plan: RolloutPlan | undefined,
  { isDiskless }: NodeContacts,
): Steps<Note[]> {
  const whom = findings.needs.get('updates')?.whom;
  if (whom === undefined || isDiskless === undefined) return [];
  if (plan?.reboot !== undefined && plan.reboot.nodes === undefined) return [];
  const rebooted = new Set(plan?.reboot?.nodes);
  const noteOn = adoptionNotes(before, after);
  const nodes = yield* nodesAmong(
    whom,
    (id) => isDiskless(id) && !rebooted.has(id) && noteOn(id)?.startsWith(DOWNGRADE_NOTE) === true,
  );
  return nodes.size === 0 ? [] : [{ topic: 'reboot', text: DISKLESS, ...(yield* hostsOf(nodes)) }];
}

/** Returns why a rolling plan cannot work, or undefined. */
export function* refusalOf(
  compared: Compared,
  plan: RolloutPlan,
  isRunning: (id: ComputeNodeId) => boolean,
): Steps<string | undefined> {
  const together = yield* whyTogether(compared, plan);
  const drain = together && (optionThatDrains(plan) ?? (yield* demanded(compared, 'drain'))[0]?.text);
  if (together !== undefined && drain !== undefined)
    return `the nodes must switch together because of ${together}, but drain one by one because of ${drain}: make two changes, or commit without checks with --now`;
  const isTemporary = compared.changes.some(({ ttl_seconds }) => typeof ttl_seconds === 'number');
  const [disturbed] =
    isTemporary && !optionThatDrains(plan) ? yield* demanded(compared, 'drain', isRunning) : [];
  const [reboot] = plan.reboot ? [] : yield* demanded(compared, 'reboot', isRunning);
  if (reboot)
    return `${reboot.text} needs a reboot on ${reboot.nodes}: add --reboot, or commit it for the next boot with --now`;
  return (
    disturbed &&
    `${disturbed.nodes} must drain because of ${disturbed.text}, but the end of the TTL will not wait for jobs: add --drain to accept that, or leave out --ttl`
  );
}
