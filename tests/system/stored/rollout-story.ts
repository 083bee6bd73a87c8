/** The ordinary rollouts that a release leaves open, and the compute nodes that take part in them. */
import { decodeHeader, encodeHeader, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { ScriptedNode } from '../rollouts/scripted-node.ts';

/** Each stage has one rollout that began before the snapshot, and one that is only in the log after it. */
export const PLACES = ['snapshot', 'tail'] as const;
export const STAGES = ['draining', 'reserved', 'late', 'reverting'] as const;
export type Place = (typeof PLACES)[number];
export type Stage = (typeof STAGES)[number];

export interface OpenRollouts {
  /** The digest of the release's state at the end of its log. */
  readonly digest: string;
  /** The IDs by the names of their virtual clusters. */
  readonly rollouts: Readonly<Record<string, number>>;
}

export interface Behavior {
  readonly hasJob?: boolean;
  /** Its check never ends. */
  readonly isSlow?: boolean;
  /** As an observer, it does not report its test job on a changed node. */
  readonly awaitsJob?: boolean;
}

export const vclusterOf = (place: Place, stage: Stage): string => `${place}-${stage}`;
export const nodesOf = (vcluster: string): readonly [string, string] => [`${vcluster}1`, `${vcluster}2`];
export const observerOf = (place: Place): string => `${place}-observer`;

function reportAsObserver(
  node: ScriptedNode,
  { observe = [], stamp }: BundleHeader,
  awaitsJob: boolean,
): void {
  for (const { entry, nodes, peers = [], phase } of observe) {
    if (phase === 'after' && awaitsJob) continue;
    const findings =
      phase === 'reserve'
        ? [...nodes, ...peers].flatMap((name) =>
            ['cpu', 'room', 'empty'].map((check) => `works ${check} ${name}`),
          )
        : ['works job *', 'works step *'];
    const report = [`${String(entry)} ${stamp}`, ...findings].join('\n');
    node.request('observed', { ':method': 'POST' }, report).catch(() => undefined);
  }
}

/** Lets the node follow its bundles in the background. By default, it drains at once and passes each check. */
export function takePart(
  node: ScriptedNode,
  { hasJob, isSlow, awaitsJob = false }: Behavior = {},
): Promise<void> {
  node.switchOff();
  return node.follow((lines) => {
    const { header } = decodeHeader(encodeHeader(lines));
    const { rollout, turn } = header;
    reportAsObserver(node, header, awaitsJob);
    const withoutJob = turn?.task === 'drain' ? 'drained' : 'idle';
    return {
      'pact-boot': 'a1',
      ...(rollout && { 'pact-rollout': `${String(rollout.id)} ${isSlow === true ? 'checking' : 'passed'}` }),
      ...(turn && { 'pact-turn': `${String(turn.entry)} ${hasJob === true ? 'busy' : withoutJob}` }),
    };
  });
}
