/** Creates and connects the parts that register compute nodes and issue their certificates. */
import { randomUUID } from 'node:crypto';
import { enrollment as enrollmentProto, journal as journalProto } from '@pact-journal/journal-proto';
import { timestampToMs, type JournalState } from '@pact-journal/journal-state';
import { byPath } from '@pact-journal/journal/internal/member';
import type { FleetFeature, FleetHost } from '../host.ts';
import { otherMembers } from '../requests/other-members.ts';
import { NodeCertificates } from './certificates.ts';
import { enrollmentService, type EnrollmentParts } from './enrollment-service.ts';
import { FailedAttempts } from './failed-attempts.ts';
import { HttpCertificates } from './http-certificates.ts';
import { IssuedCertificates } from './issued-certificates.ts';
import { memberService } from './member-service.ts';
import { OwnAuthority } from './own-authority.ts';
import { Presence } from './presence.ts';
import { RegistryWriter } from './registry-writer.ts';
import { withoutRepeatedRecords } from './repeated-records.ts';
import { Sessions } from './sessions.ts';
import { UnknownMachines } from './unknown-machines.ts';
import { userService } from './user-service.ts';

/** `addresses` returns those that a node itself declares, in the form `10.0.0.5/24`. */
export function enrollment(
  member: FleetHost,
  addresses: (nodeId: string) => readonly string[],
): FleetFeature & EnrollmentParts {
  const { catchUp, dataFiles, journal, leaderClient, leaderHold, log, now, timers } = member;
  const local = withoutRepeatedRecords(member);
  const writer = new RegistryWriter(local, leaderClient, leaderHold);
  const registry = (): JournalState['registry'] => journal().registry;
  const sessions = new Sessions(member);
  const { clusterId } = member.settings;
  const memberId = member.group.node.id;
  const canDecideAlone = (): boolean => member.refusal() === undefined;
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
    timers,
  });
  const authority = new OwnAuthority({
    dataFiles,
    timers,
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
      otherMembers(member).map((ask) => ask(journalProto.MemberServiceDefinition.listIssued, { nodeId })),
    timers,
    log,
  });
  const unknown = new UnknownMachines(registry, timers);
  const certificates = new NodeCertificates({
    ...{ ...member, addresses, attempts, authority, canDecideAlone, clusterId },
    ...{ issued, registry, sessions, unknown, writer },
  });
  const presence = new Presence({
    registry,
    sessions: () => sessions.all(),
    submit: (command) => member.writer.submit(command, undefined),
    nowMs: () => timestampToMs(now()) ?? 0,
    timers,
    log,
  });
  followRegistry(member, authority);
  const parts = { certificates, issued, sessions, unknown, writer };
  const overHttp = new HttpCertificates(member, certificates);
  return {
    ...parts,
    methods: {
      ...byPath(enrollmentProto.EnrollmentServiceDefinition, enrollmentService(member, parts)),
      ...byPath(journalProto.MemberServiceDefinition, memberService(member, parts)),
      ...byPath(journalProto.UserServiceDefinition, userService(member)),
    },
    routes: { POST: (request) => overHttp.serve(request) },
    jobs: [presence],
    start: () => authority.start(),
    // Tries once to commit the records that wait.
    stop: () => {
      authority.close();
      return Promise.all([issued.close(), attempts.close()]);
    },
  };
}

/** Ends the connections of revoked callers, and trusts new authorities. */
function followRegistry({ machine, security }: FleetHost, own: OwnAuthority): void {
  machine.onChanges((changes) => {
    if (changes.some(({ revoked, revokedUser }) => (revoked ?? revokedUser) !== undefined))
      security.endRevoked();
    if (!changes.some(({ authority }) => authority === true)) return;
    security.nameAuthorities();
    own.prepare();
  });
  machine.onReplaced(() => {
    security.endRevoked();
    security.nameAuthorities();
  });
}
