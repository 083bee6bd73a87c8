/** Boots and subscriptions over gRPC, from the state of this member. */
import {
  bootMethods,
  BootServer,
  type BootCall,
  type BootMethodsOptions,
  type BootServerOptions,
} from '@pact-journal/boot-stream';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import type { JournalFeature } from '../member/feature.ts';
import type { JournalMember } from '../member/member.ts';
import { ReplicaSource } from './replica-source.ts';

export interface BootObservers extends Pick<
  BootMethodsOptions<Caller>,
  'onBootRefused' | 'onCallEnd' | 'onSubscribe'
> {
  /** The number of entries that a restore is known to have kept. Later numbers can also belong to lost entries. */
  readonly restoredEntries?: number | (() => number) | undefined;
  readonly onAllowed?: (call: BootCall<Caller>) => void;
}

export function bootFeature(
  member: JournalMember,
  limits: BootServerOptions['limits'] = {},
  { onAllowed, ...observers }: BootObservers = {},
): Required<Omit<JournalFeature, 'jobs'>> & {
  readonly bootServer: BootServer;
  readonly source: ReplicaSource;
} {
  const { access, group, journal } = member;
  const source = new ReplicaSource(member);
  const bootServer = new BootServer({ source, limits });
  for (const event of ['participationChange', 'leaderChange'] as const)
    group.node.on(event, () => bootServer.endRefused());
  const methods = bootMethods<Caller>({
    ...observers,
    bootServer,
    hold: (call) => {
      const { method, nodeId, vclusterId } = call;
      const isKnown =
        method === 'SubscribeConfigUpdates' ||
        (vclusterId === '' ? canBoot(journal(), nodeId) : journal().knowsVCluster(vclusterId));
      const isServed = isKnown && access.ifAllowed((quiet) => quiet.authorizeBoot(call)) !== undefined;
      return isServed ? undefined : beforeRefusedBoot(member);
    },
    authorize: (call) => {
      access.authorizeBoot(call);
      onAllowed?.(call);
    },
  });
  let drained: Promise<unknown> | undefined;
  return {
    bootServer,
    source,
    methods,
    stop: () => void (drained = bootServer.drain()),
    drain: () => drained,
  };
}

export function canBoot(journal: JournalState, nodeId: string): boolean {
  const registered = journal.registry.get(nodeId);
  return registered === undefined ? journal.assignment(nodeId) !== undefined : registered.state !== 'Revoked';
}

/** Catches up, because a newer commit can allow the boot. Rejects with `UNAVAILABLE`. A member that must not boot nodes does not wait. */
export function beforeRefusedBoot({
  lag,
  refusal,
}: Pick<JournalMember, 'lag' | 'refusal'>): Promise<void> | undefined {
  return refusal() === undefined ? lag.catchUp() : undefined;
}
