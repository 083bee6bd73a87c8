/** Builds boot overlays. The leader stores them through Raft. */
import type { StoredOverlay } from '@pact-journal/journal-state';
import { OverlayManager, OverlayRebuilder, type OverlayCompressor } from '@pact-journal/overlay-builder';
import type { JournalMember } from '../member/member.ts';
import type { LeaderJob } from '../member/feature.ts';

/** An overlay waits this long for another proposal, in milliseconds, so that both share one message and one write. */
const NEXT_PROPOSAL_MS = 10;

/** A member that takes over builds no overlay for this long, in milliseconds, so that the waiting commits go first. */
const TAKEOVER_MS = 250;

export function createOverlays(
  { journal, leads, onOverlay, writer }: Pick<JournalMember, 'journal' | 'leads' | 'onOverlay' | 'writer'>,
  compressor: OverlayCompressor,
): OverlayManager {
  const store = async (overlay: StoredOverlay): Promise<void> => {
    // The leader builds its own overlays. An overlay that a follower builds for a boot is not stored.
    if (!leads()) return;
    const { data } = overlay;
    const base64 = Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64');
    const command = { type: 'SetOverlay', overlay: { ...overlay, data: base64 } } as const;
    const proposed = await writer.proposeWithNext(command, NEXT_PROPOSAL_MS).catch((error: unknown) => {
      if (leads()) throw error;
      return undefined; // The next leader builds the overlay.
    });
    const result = proposed?.result;
    if (result?.type === 'ValidationError' && result.code !== 'overlayVersion')
      throw new Error(`the journal refused the overlay: ${result.reason}`);
  };
  return new OverlayManager({ view: journal, compressor, store, observer: onOverlay });
}

/** Returns the job that builds the outdated overlays ahead of the boots. */
export function rebuildJob({ group, journal, machine, overlays, rebuildDelayMs }: JournalMember): LeaderJob {
  const rebuilder = new OverlayRebuilder({ manager: overlays, view: journal, coalesceMs: rebuildDelayMs });
  machine.onChanges((changes) => {
    for (const { staleOverlays } of changes) {
      if (staleOverlays === 'all') rebuilder.notify('Global');
      else for (const VCluster of staleOverlays) rebuilder.notify({ VCluster });
    }
  });
  let hasFollowed = false;
  let timer: NodeJS.Timeout | undefined;
  const noteLeader = ({ leaderId }: { readonly leaderId: number }): void => {
    hasFollowed ||= leaderId !== 0 && leaderId !== group.node.id;
  };
  group.node.on('leaderChange', noteLeader);
  noteLeader(group.node.status());
  return {
    start: () => {
      if (hasFollowed) timer = setTimeout(() => rebuilder.start(), TAKEOVER_MS);
      else rebuilder.start();
    },
    stop: () => {
      clearTimeout(timer);
      rebuilder.stop();
    },
  };
}
