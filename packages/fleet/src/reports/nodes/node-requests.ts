/** What compute nodes send and ask over HTTP, and how far they are with a change. */
import { journal, reportToWire } from '@pact-journal/journal-proto';
import { byPath } from '@pact-journal/journal/internal/member';
import type { Fleet } from '../../contacts/fleet.ts';
import type { Followers } from '../../delivery/followers.ts';
import type { FleetFeature, FleetHost } from '../../host.ts';
import type { Hardware } from '../hardware/hardware.ts';
import { serveCommit, type Methods } from './http-commits.ts';
import { serveDeclared } from './http-declared.ts';
import { serveReport } from './http-reports.ts';
import { progressOf } from './progress.ts';
import { ReportQueue } from './report-queue.ts';

const service = journal.NodeServiceDefinition;

export function nodeRequests(
  member: FleetHost,
  nodes: Followers,
  fleet: Fleet,
  hardware: Hardware,
  methods: Methods,
): FleetFeature {
  const queue = new ReportQueue({
    ...member,
    forward: (command, reason) =>
      member.leaderClient.tell(reason, service.reportNodes, reportToWire(command)),
  });
  const versions = { ...member, fleet, view: nodes.view };
  const reports = { contacts: nodes.contacts, hardware, queue, versions };
  const getProgress = member.rpc.unary(service.getProgress, (request, { caller }) =>
    progressOf(request, caller, member, nodes, fleet),
  );
  return {
    methods: byPath(service, { getProgress }),
    routes: {
      POST: (request) =>
        serveCommit(request, member, methods) ||
        serveDeclared(request, member) ||
        serveReport(request, member, reports),
    },
  };
}
