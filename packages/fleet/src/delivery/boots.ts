/** Boots over gRPC and HTTP, and the long polls of `pact-node`. */
import type { BootCallEnd } from '@pact-journal/boot-stream';
import type { journal } from '@pact-journal/journal-proto';
import { bootFeature } from '@pact-journal/journal/internal/member';
import { OK } from '@pact-journal/rpc-server';
import type { Sessions } from '../enrollment/sessions.ts';
import type { FleetFeature, FleetHost, BootRoute, NodeRequest } from '../host.ts';
import { AddressIndex } from './address-index.ts';
import { BootFailureLog } from './boot-failures.ts';
import { BootLoad } from './boot-load.ts';
import type { Followers } from './followers.ts';
import { HttpBoots } from './http-boots.ts';
import { serveChanges } from './http-changes.ts';
import { takeoverWatch } from './takeover-watch.ts';

export interface BootParts extends Followers, Pick<ReturnType<typeof bootFeature>, 'bootServer' | 'source'> {
  readonly httpBoots: HttpBoots;
  readonly addresses: AddressIndex;
  readonly load: () => journal.GetBootLoadResponse;
}

const EVERYTHING = [{ kind: 'everything' }] as const;

export function boots(
  member: FleetHost,
  { contacts, files, news, slurmNames, view, waits }: Followers,
  sessions: Sessions,
): FleetFeature & BootParts {
  const { access, journal, settings, timers } = member;
  const failures = new BootFailureLog(member.log);
  const load: BootLoad = new BootLoad(() => bootServer.stats().bootsActive, timers);
  const onEnd = (end: BootCallEnd, isUpdate = false): void => {
    const { method, statusCode, durationMs } = end;
    if (method === 'StreamBootConfig' && !isUpdate) load.ended(durationMs, statusCode !== OK.code);
    member.onBootCallEnd(end);
    failures.call(end);
  };
  const { maxBootStreams: bootStreamsMax, maxSubscribers: subscribersMax } = settings;
  const overGrpc = bootFeature(
    member,
    { bootStreamsMax, subscribersMax },
    {
      restoredEntries: () => view.ambiguousFrom,
      onAllowed: ({ identity, method, nodeId }) => {
        if (method === 'StreamBootConfig' && identity?.kind !== 'user') contacts.booted(nodeId);
      },
      onBootRefused: ({ identity, nodeId }, statusCode) => {
        if (identity?.kind !== 'user')
          contacts.refused(identity?.kind === 'node' ? identity.nodeId : nodeId, statusCode);
      },
      onSubscribe: ({ identity, nodeId }, response) => {
        // Users can watch a node too.
        if (nodeId === '' || (identity !== undefined && identity.kind !== 'node')) return;
        response.onceClosed(sessions.open(nodeId));
        response.onceClosed(contacts.subscribed(nodeId));
        news.announce();
        response.onceClosed(news.announce);
      },
      onCallEnd: onEnd,
    },
  );
  const { bootServer } = overGrpc;
  const httpBoots = new HttpBoots({ ...member, bootServer, contacts, files, onEnd, view, waits });
  const serve = (exchange: NodeRequest, waiter?: string): void => {
    const { address, identity, share } = exchange;
    // The node can have got another certificate during its wait.
    if (waiter !== undefined && identity?.kind === 'node' && !member.security.isCurrent(identity))
      return exchange.respond(412, {}, []);
    const authorize = (nodeId: string): void => {
      access.authorizeBoot({ method: 'StreamBootConfig', nodeId, vclusterId: '', identity, address });
    };
    const ownNode = identity?.kind === 'node' ? identity.nodeId : undefined;
    // A role for a virtual cluster does not allow to read secret files.
    const onlyPublic = ownNode === undefined && !access.canRead(access.callerOf(identity), EVERYTHING);
    const isPerson = identity?.kind === 'user';
    httpBoots.serve({ exchange, ownNode, share, authorize, onlyPublic, isPerson, waiter });
  };
  const polls = { access, contacts, sessions, waits, sendBundle: serve };
  const GET: BootRoute = (exchange) => {
    if (!serveChanges(exchange, polls)) serve(exchange);
    return true;
  };
  const report: BootParts['load'] = () => ({
    ...load.report(bootServer.stats()),
    ...waits.load,
    subscribersMax,
  });
  const takeover = takeoverWatch(member, report);
  return {
    ...{ ...overGrpc, contacts, files, httpBoots, news, slurmNames, view, waits },
    routes: { GET },
    addresses: new AddressIndex(journal, files, timers),
    load: report,
    jobs: [takeover],
    alarms: takeover.alarms,
  };
}
