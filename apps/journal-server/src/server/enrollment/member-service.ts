/** MemberService: calls between members, for the registry of compute nodes. */
import { journal } from '@pact-journal/journal-proto';
import type { EnrollmentParts } from './enrollment.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';
import type { ServiceContext } from '../services/context.ts';
import { withLimits } from '../rpc/request-limits.ts';

const methods = withLimits(journal.MemberServiceDefinition, { changeRegistry: { size: 'large' } });

export function memberService(
  { rpc }: Pick<ServiceContext, 'rpc'>,
  { issued, sessions, writer }: Pick<EnrollmentParts, 'issued' | 'sessions' | 'writer'>,
): Pick<ServiceMethods<typeof methods>, 'changeRegistry' | 'listIssued' | 'listSessions'> {
  return {
    changeRegistry: rpc.unary(methods.changeRegistry, (request) => writer.receive(request)),
    listIssued: rpc.unary(methods.listIssued, ({ nodeId }) => issued.list(nodeId)),
    listSessions: rpc.unary(methods.listSessions, (request) => sessions.list(request)),
  };
}
