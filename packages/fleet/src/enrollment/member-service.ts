/** MemberService: calls between members, for the registry of compute nodes. */
import { journal } from '@pact-journal/journal-proto';
import { withLimits, type ServiceMethods } from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';
import type { EnrollmentParts } from './enrollment-service.ts';

const methods = withLimits(journal.MemberServiceDefinition, { changeRegistry: { size: 'large' } });

export function memberService(
  { rpc }: FleetHost,
  { issued, sessions, writer }: EnrollmentParts,
): Pick<ServiceMethods<typeof methods>, 'changeRegistry' | 'listIssued' | 'listSessions'> {
  return {
    changeRegistry: rpc.unary(methods.changeRegistry, (request) => writer.receive(request)),
    listIssued: rpc.unary(methods.listIssued, ({ nodeId }) => issued.list(nodeId)),
    listSessions: rpc.unary(methods.listSessions, (request) => sessions.list(request)),
  };
}
