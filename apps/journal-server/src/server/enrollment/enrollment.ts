/** Creates and connects the parts that register compute nodes and issue their certificates. */
import { randomUUID } from 'node:crypto';
import { journal as journalProto } from '@pact-journal/journal-proto';
import {
  RULES_FOR_LARGE_SITES,
  timestampToMs,
  type JournalState,
  type Timestamp,
} from '@pact-journal/journal-state';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Logger } from '../lifecycle/log.ts';
import type { LagGuard } from '../rpc/lag-guard.ts';
import type { LeaderClient } from '../rpc/leader-client.ts';
import type { LeaderHold } from '../rpc/leader-hold.ts';
import type { ClientWriter } from '../services/node-names.ts';
import { NodeCertificates } from './certificates.ts';
import { FailedAttempts } from './failed-attempts.ts';
import { IssuedCertificates } from './issued-certificates.ts';
import { OwnAuthority } from './own-authority.ts';
import { otherMembers } from '../rpc/other-members.ts';
import { Presence } from './presence.ts';
import { RegistryWriter } from './registry-writer.ts';
import { withoutRepeatedRecords } from './repeated-records.ts';
import { Sessions } from './sessions.ts';
import { UnknownMachines } from './unknown-machines.ts';

export interface EnrollmentOptions {
  readonly config: Pick<ServerConfig, 'cluster' | 'node'>;
  readonly journal: () => JournalState;
  readonly facts: () => ClusterFacts;
  readonly writer: ClientWriter;
  readonly leaderClient: LeaderClient;
  readonly leaderHold: LeaderHold;
  readonly catchUp: () => Promise<unknown>;
  readonly lag: LagGuard;
  /** Returns the addresses that a node itself declares, in the form `10.0.0.5/24`. */
  readonly addresses: (nodeId: string) => readonly string[];
  readonly featureLevel: () => number;
  /** Returns why this member must not boot compute nodes, or undefined. */
  readonly refusal: () => string | undefined;
  readonly now: () => Timestamp;
  readonly log: Logger;
}

export interface EnrollmentParts {
  readonly certificates: NodeCertificates;
  readonly issued: IssuedCertificates;
  readonly authority: OwnAuthority;
  readonly sessions: Sessions;
  readonly unknown: UnknownMachines;
  readonly writer: RegistryWriter;
  readonly presence: Presence;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  /** Tries once to commit the records that wait, and ends the work in the background. Never rejects. */
  readonly close: () => Promise<unknown>;
}

export function createEnrollment(options: EnrollmentOptions): EnrollmentParts {
  const { catchUp, config, facts, journal, leaderClient, leaderHold, log, now } = options;
  const leads = (): boolean => facts().role === 'leader';
  const local = withoutRepeatedRecords({ writer: options.writer, journal, leads, catchUp });
  const writer = new RegistryWriter(local, leaderClient, leaderHold);
  const registry = (): JournalState['registry'] => journal().registry;
  const sessions = new Sessions({ facts, leaderClient });
  const [clusterId, memberId] = [config.cluster.id, config.node.id];
  const hasProofs = (): boolean => options.featureLevel() >= RULES_FOR_LARGE_SITES;
  const canDecideAlone = (): boolean => hasProofs() && options.refusal() === undefined;
  const attempts = new FailedAttempts({
    record: (detail) => {
      const principal = `member:${String(memberId)}`;
      const operation = {
        author: { principal, principal_type: 'Service', role: 'pact-member' },
        detail,
        exit_code: null,
        occurred_at: now(),
        operation_id: randomUUID(),
        operation_type: 'Enrollment',
        scope: 'Global',
      } as const;
      return writer.submit({ type: 'RecordOperation', operation });
    },
    onFailure: (error) => {
      log.warn({ err: error }, 'cannot record refused attempts to enroll in the audit log');
    },
  });
  const authority = new OwnAuthority({
    dataDir: config.node.dataDir,
    clusterId,
    memberId,
    published: () => registry().authorities,
    publish: (own) => writer.submit({ type: 'PublishAuthority', authority: own }).then(catchUp),
    // Without a majority, it is too late to publish an authority.
    isNeeded: () => canDecideAlone() && registry().authorities.length > 0,
    log,
  });
  const issued = new IssuedCertificates({
    registry,
    submit: (command) => writer.submit(command),
    catchUp,
    askOthers: (nodeId) =>
      otherMembers({ facts, leaderClient }).map((ask) =>
        ask(journalProto.MemberServiceDefinition.listIssued, { nodeId }),
      ),
    log,
  });
  const unknown = new UnknownMachines(registry);
  return {
    unknown,
    certificates: new NodeCertificates({
      clusterId,
      registry,
      authority,
      writer,
      attempts,
      unknown,
      lag: options.lag,
      addresses: options.addresses,
      hasProofs,
      canDecideAlone,
      issued,
      sessions,
      now,
    }),
    issued,
    authority,
    sessions,
    writer,
    presence: new Presence({
      registry,
      sessions: () => sessions.all(),
      submit: (command) => options.writer.submit(command, undefined),
      nowMs: () => timestampToMs(now()) ?? 0,
      log,
    }),
    catchUp,
    close: () => {
      authority.close();
      return Promise.all([issued.close(), attempts.close()]);
    },
  };
}
