/** OverlayService: facts about boot overlays, without their content. */
import { journal, overlayInfoToWire, type OverlayInfo } from '@pact-journal/journal-proto';
import type { JournalView, VClusterId } from '@pact-journal/journal-state';
import type { Overlay } from '@pact-journal/overlay-builder';
import { requiredId, unknownVCluster } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';
import { map, pages } from '../rpc/pages.ts';
import { readableBy } from '../services/readable.ts';
import type { ServiceMethods } from '../rpc/rpc.ts';

const methods = journal.OverlayServiceDefinition;
const OVERLAYS_PER_MESSAGE = 500;

export function overlayService(context: JournalMember): ServiceMethods<typeof methods> {
  const { rpc, journal: state, overlays } = context;
  return {
    describeOverlay: rpc.unary(methods.describeOverlay, async (request) => {
      const vclusterId = requiredId(request.vclusterId, 'vcluster_id');
      if (request.storedOnly) return { overlay: overlayInfoToWire(storedInfo(state(), vclusterId)) };
      return { overlay: overlayInfoToWire(infoOf(await overlays.current(vclusterId), false)) };
    }),
    rebuildOverlay: rpc.write(methods.rebuildOverlay, async (request) => {
      const vclusterId = requiredId(request.vclusterId, 'vcluster_id');
      await overlays.ensureStored(vclusterId, 'operator');
      return { overlay: overlayInfoToWire(infoOf(await overlays.current(vclusterId), false)) };
    }),
    listOverlays: rpc.stream(methods.listOverlays, (_request, caller) => {
      const isReadable = readableBy(caller, context) ?? (() => true);
      const ids = [...state().vclusters()].filter((id) => isReadable({ scope: { VCluster: id } })).sort();
      const found = map(ids, (vclusterId) => overlayInfoToWire(storedInfo(state(), vclusterId)));
      return map(pages(found, OVERLAYS_PER_MESSAGE), (page) => ({ overlays: page }));
    }),
  };
}

function infoOf(overlay: Overlay, stale: boolean): OverlayInfo {
  const { vcluster_id, version, checksum, raw_size_bytes } = overlay;
  return { vcluster_id, version, checksum, size_bytes: overlay.data.byteLength, raw_size_bytes, stale };
}

function storedInfo(view: JournalView, vclusterId: VClusterId): OverlayInfo {
  if (!view.knowsVCluster(vclusterId)) throw unknownVCluster(vclusterId);
  const stored = view.overlay(vclusterId);
  const latest = view.vclusterVersion(vclusterId);
  if (stored !== undefined) return infoOf(stored, stored.version !== latest);
  return {
    vcluster_id: vclusterId,
    version: null,
    checksum: '',
    size_bytes: 0,
    raw_size_bytes: 0,
    stale: latest !== undefined,
  };
}
