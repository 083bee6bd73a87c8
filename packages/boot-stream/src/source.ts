import type { JournalView, VClusterId } from '@pact-journal/journal-state';
import type { Overlay } from '@pact-journal/overlay-builder';
import { BootStreamError } from './errors.ts';

/**
 * The data for boots and subscriptions: the state of the local member. Only `catchUp` uses Raft, and no boot needs it.
 */
export interface BootSource {
  /** Returns the present state of the member. */
  view(): JournalView;
  /**
   * Returns the overlay of the present state (see {@link OverlayManager.current}). Throws or rejects with an
   * OverlayError.
   */
  currentOverlay(vclusterId: VClusterId): Overlay | Promise<Overlay>;
  /**
   * Returns why this member must not serve boots and subscriptions, or undefined if it may. Clients then try another
   * member. Call {@link BootServer.endRefused} to end open subscriptions.
   */
  refusal?(): string | undefined;
  /** Resolves when this member has applied `sequence`. Rejects if `signal` is aborted. */
  waitForSequence(sequence: number, signal: AbortSignal): Promise<void>;
  /**
   * Resolves when this member has applied everything that was committed before the call. Rejects if that cannot be
   * determined. Without it, a subscriber that is ahead of this member waits for its entries. If it names the entry that
   * it follows, it must try another member.
   */
  catchUp?(): Promise<unknown>;
  /** Calls back once after each batch of new entries. Returns a function that removes the listener. */
  onAppended(listener: () => void): () => void;
  /**
   * Calls back when a node was assigned to another virtual cluster, or to none. `nodeId` is undefined if any node may
   * have moved. Returns a function that removes the listener.
   */
  onAssigned?(listener: (nodeId: string | undefined) => void): () => void;
}

/** Throws `unavailable` if the member must not serve boots and subscriptions. */
export function checkSource(source: BootSource): void {
  const refusal = source.refusal?.();
  if (refusal !== undefined) throw new BootStreamError('unavailable', `${refusal}: try another member`);
}

/** Returns true if the node can get certificates from the journal. */
export function isRegistered(view: JournalView, nodeId: string): boolean {
  return view.registry.get(nodeId) !== undefined;
}
