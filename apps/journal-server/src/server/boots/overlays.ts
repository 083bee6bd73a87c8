/** Builds boot overlays in worker threads. The leader stores them through Raft. */
import type { StoredOverlay } from '@pact-journal/journal-state';
import {
  OverlayManager,
  OverlayRebuilder,
  WorkerCompressor,
  type OverlayObserver,
} from '@pact-journal/overlay-builder';
import type { JournalMachine } from '../raft/journal-machine.ts';
import { OverlayLimit } from './overlay-limit.ts';
import type { JournalWriter } from '../raft/writer.ts';

/** An overlay waits this long for another proposal, in milliseconds, so that both share one message and one write. */
const NEXT_PROPOSAL_MS = 10;

export interface Overlays {
  readonly manager: OverlayManager;
  readonly rebuilder: OverlayRebuilder;
  close(): Promise<void>;
}

export interface OverlaysOptions {
  readonly machine: JournalMachine;
  readonly writer: JournalWriter;
  readonly leads: () => boolean;
  /** Returns true while the cluster needs the overlays of the first feature level. */
  readonly plainMounts: () => boolean;
  readonly rebuildDelayMs: number;
  readonly observer: OverlayObserver;
}

export function createOverlays(options: OverlaysOptions): Overlays {
  const { machine, writer, leads, plainMounts, rebuildDelayMs, observer } = options;
  const compressor = new WorkerCompressor();
  const view = (): JournalMachine['state'] => machine.state;
  const store = async (overlay: StoredOverlay): Promise<void> => {
    // The leader builds its own overlays. An overlay that a follower builds for a boot is not stored.
    if (!leads()) return;
    const { data } = overlay;
    const base64 = Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('base64');
    const command = { type: 'SetOverlay', overlay: { ...overlay, data: base64 } } as const;
    // An overlay with plain mounts must not wait, because the level could rise meanwhile.
    const waitMs = plainMounts() ? 0 : NEXT_PROPOSAL_MS;
    const proposed = await writer.proposeWithNext(command, waitMs).catch((error: unknown) => {
      if (leads()) throw error;
      return undefined; // The next leader builds the overlay.
    });
    const result = proposed?.result;
    if (result?.type === 'ValidationError' && result.code !== 'overlayVersion')
      throw new Error(`the journal refused the overlay: ${result.reason}`);
  };
  const limit = new OverlayLimit(view, compressor);
  // Other members forward the command to the leader.
  writer.checkFirst = (command) => (leads() ? limit.check(command) : undefined);
  const manager = new OverlayManager({ view, compressor, store, observer, plainMounts });
  const rebuilder = new OverlayRebuilder({ manager, view, coalesceMs: rebuildDelayMs });
  return {
    manager,
    rebuilder,
    close: async () => {
      rebuilder.stop();
      await compressor.close();
    },
  };
}
