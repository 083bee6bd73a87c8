/** Creates the parts that boot compute nodes. */
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { BootServer, type BootCallEnd } from '@pact-journal/boot-stream';
import { AddressIndex } from '../boots/address-index.ts';
import { BootFailureLog } from '../boots/boot-failures.ts';
import { BootHold } from '../boots/boot-hold.ts';
import { LagGuard } from '../rpc/lag-guard.ts';
import { BootLoad } from '../boots/boot-load.ts';
import { ChangeWaits } from '../boots/change-waits.ts';
import { EarlyRendering } from '../boots/early-rendering.ts';
import { NodeView } from '../boots/node-view.ts';
import { HttpBoots } from '../boots/http-boots.ts';
import { watchIsolation } from '../raft/isolation.ts';
import { FIRST_LEVEL } from '../levels/feature-levels.ts';
import type { ServerMetrics } from '../metrics/metrics.ts';
import { createOverlays, type Overlays } from '../boots/overlays.ts';
import { ReplicaSource } from '../boots/replica-source.ts';
import { clientPlaces } from '../rpc/port-limits.ts';
import type { DataProtection } from '../data-protection/data-protection.ts';
import type { Tracing } from '../traces/tracing.ts';
import type { FailureOutputs } from '../secrets/failure-outputs.ts';
import { RolloutDriver } from '../rollouts/rollout-driver.ts';
import { WaveFiles } from '../boots/wave-files.ts';
import { Contacts } from '../boots/contacts.ts';
import { Hardware } from '../hardware/hardware.ts';
import { Fleet } from '../fleet/fleet.ts';
import { UndoWatch } from '../rollouts/undo-watch.ts';
import type { PartsOptions } from './options.ts';
import type { Writes } from './writes.ts';

export interface BootParts {
  readonly overlays: Overlays;
  readonly source: ReplicaSource;
  readonly bootServer: BootServer;
  readonly bootFiles: WaveFiles;
  readonly addresses: AddressIndex;
  readonly httpBoots: HttpBoots;
  readonly nodeView: NodeView;
  readonly lag: LagGuard;
  readonly bootHold: BootHold;
  readonly waits: ChangeWaits;
  readonly earlyRendering: EarlyRendering;
  readonly driver: RolloutDriver;
  readonly contacts: Contacts;
  readonly fleet: Fleet;
  readonly undos: UndoWatch;
  readonly hardware: Hardware;
  readonly load: BootLoad;
  /** Returns why this member must not boot compute nodes, or undefined. */
  readonly refusal: () => string | undefined;
  readonly isRevoked: (nodeId: string) => boolean;
  readonly plainMounts: () => boolean;
  readonly onBootEnd: (end: BootCallEnd) => void;
}

export function createBoots(
  { clock, config, group, history, machine, membership, log, tracing }: PartsOptions,
  metrics: ServerMetrics,
  { leaderClient, writer }: Pick<Writes, 'leaderClient' | 'writer'>,
  dataProtection: DataProtection,
  outputs: FailureOutputs,
): BootParts {
  const { node } = group;
  const plainMounts = (): boolean => group.level.levels.current === FIRST_LEVEL;
  const failures = new BootFailureLog(log);
  const overlays = createOverlays({
    machine,
    writer,
    leads: () => group.whoLeads() === undefined,
    plainMounts,
    rebuildDelayMs: config.overlay.rebuildDelay,
    observer: (event) => {
      metrics.overlay(event);
      failures.overlay(event);
    },
  });
  const isolation = watchIsolation(node);
  const outsider = (): string | undefined =>
    membership.state === 'joining' && history.isPreviewing() ? undefined : membership.refusal;
  const refusal = (): string | undefined => outsider() ?? dataProtection.refusal ?? isolation();
  const { maxConcurrentBootStreams, maxSubscribers } = config.limits;
  const catchUp = (): Promise<unknown> => node.linearizableRead();
  const source = new ReplicaSource(machine, overlays.manager, { refusal, catchUp });
  const bootServer = new BootServer({
    source,
    limits: { bootStreamsMax: maxConcurrentBootStreams, subscribersMax: maxSubscribers },
  });
  const journal = (): PartsOptions['machine']['state'] => machine.state;
  const files = new WaveFiles(journal);
  const view = new NodeView({ files, journal, catchUp });
  // Each waiting node has a connection, and booting nodes need some too.
  const waitsMax = Math.min(maxSubscribers, Math.ceil((clientPlaces(config) * 7) / 8));
  const waits = new ChangeWaits({ view, refusal, waitsMax });
  tellChanges(machine, waits);
  for (const event of ['participationChange', 'leaderChange'] as const)
    node.on(event, () => {
      bootServer.endRefused();
      waits.endRefused();
    });
  const load = new BootLoad(() => bootServer.stats().bootsActive);
  const isRevoked = (nodeId: string): boolean => machine.state.registry.get(nodeId)?.state === 'Revoked';
  const onBootEnd = (end: BootCallEnd, isUpdate = false): void => {
    bootEnded(metrics, tracing, isUpdate ? undefined : load, end);
    failures.call(end);
  };
  const contacts = new Contacts(() => machine.state, waits);
  const httpBoots = new HttpBoots({
    bootServer,
    files,
    view,
    waits,
    refusal,
    isRevoked,
    isInEmergency: (nodeId) => machine.state.nodeState(nodeId) === 'Emergency',
    onBooted: (nodeId) => contacts.booted(nodeId),
    onRefused: (nodeId, statusCode) => contacts.refused(nodeId, statusCode),
    onEnd: onBootEnd,
  });
  const asking = { journal, contacts, leaderClient, facts: () => group.facts() };
  const fleet = new Fleet(asking);
  const lag = new LagGuard(node);
  return {
    lag,
    bootHold: new BootHold({ journal, lag, refusal }),
    overlays,
    source,
    bootServer,
    bootFiles: files,
    addresses: new AddressIndex(journal, files),
    nodeView: view,
    httpBoots,
    waits,
    earlyRendering: renderEarly({ machine, log }, files),
    driver: new RolloutDriver({ ...asking, files, waits, outputs, clock, log }),
    fleet,
    hardware: new Hardware({
      ...asking,
      path: join(config.node.dataDir, 'hardware.jsonl'),
      featureLevel: () => group.level.levels.current,
      writer,
      catchUp,
      clock,
      log,
    }),
    undos: new UndoWatch({ journal, fleet, contacts, clock, log }),
    contacts,
    load,
    refusal,
    isRevoked,
    plainMounts,
    onBootEnd,
  };
}

/** Reports, audit records and certificates change no configuration, so they cost the waiting nodes nothing. */
function tellChanges(machine: PartsOptions['machine'], waits: ChangeWaits): void {
  let known = { revision: '', sharedRevision: '' };
  machine.onChanges((changes) => {
    const { revision, sharedRevision } = machine.state.inventory;
    const entries = changes.flatMap(({ entry }) =>
      entry && entry.entry_type !== 'DriftDetected' ? entry : [],
    );
    // Most values of a single node cannot reach the others.
    const nodes = entries.flatMap(({ change, entry_type, scope }) =>
      entry_type === 'Commit' &&
      change === undefined &&
      scope !== 'Global' &&
      'Node' in scope &&
      machine.state.rollouts.active.length === 0
        ? scope.Node
        : [],
    );
    if (nodes.length > 0 && nodes.length === entries.length && sharedRevision === known.sharedRevision)
      for (const nodeId of nodes) waits.changedOnly(nodeId);
    else if (revision !== known.revision || entries.length > 0) waits.changed();
    known = { revision, sharedRevision };
  });
  machine.onReplaced(() => {
    waits.changed();
  });
}

function renderEarly(
  { machine, log }: Pick<PartsOptions, 'machine' | 'log'>,
  files: WaveFiles,
): EarlyRendering {
  const early = new EarlyRendering({
    journal: () => machine.state,
    files: files.committed,
    onError: (err) => log.warn({ err }, 'cannot render the templates ahead of time'),
  });
  machine.onChanges(() => early.changed());
  machine.onReplaced(() => early.changed());
  return early;
}

function bootEnded(
  metrics: ServerMetrics,
  tracing: Tracing | undefined,
  load: BootLoad | undefined,
  { method, statusCode, durationMs }: BootCallEnd,
): void {
  if (method === 'StreamBootConfig') {
    const code = status[statusCode] ?? String(statusCode);
    metrics.boot(code, durationMs);
    load?.ended(durationMs, code !== 'OK');
    tracing?.ended('boot', durationMs, undefined, { code });
  }
  metrics.call(`/pact.stream.BootConfigService/${method}`, statusCode, durationMs);
}
