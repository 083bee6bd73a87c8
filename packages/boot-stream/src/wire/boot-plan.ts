/** Builds the messages of a boot from its plan. It reads no journal, so it can run in another process. */
import type { NodeDelta } from '@pact-journal/journal-state';
import { DividedOverlay, type Overlay } from '@pact-journal/overlay-builder';
import type { Frame } from '@pact-journal/rpc-server';
import { closingFrames, framesOf, overlayFrames } from './frames.ts';

export interface BootPlan {
  readonly shared: {
    /** The data of the overlay. Or `DividedOverlay.portable`, if the overlay must contain the node's own values. */
    readonly overlay: readonly [object];
  };
  readonly own: {
    readonly overlay: Omit<Overlay, 'data'>;
    readonly nodeDelta: NodeDelta;
    /** The checksum of the overlay that the client has. */
    readonly knownOverlay: string | undefined;
  };
}

/**
 * Omits the overlay if the client already has it. Only the checksum proves that. `last_known_version` does not,
 * because other virtual clusters, and a restored journal, can have other overlays with the same version.
 */
export function plannedOverlay({ shared, own }: BootPlan): readonly Frame[] {
  const [content] = shared.overlay;
  if (content instanceof Uint8Array)
    return own.overlay.checksum === own.knownOverlay ? [] : overlayFrames({ ...own.overlay, data: content });
  const { data, checksum } = DividedOverlay.fromPortable(content).with(own.nodeDelta.delta);
  return checksum === own.knownOverlay ? [] : framesOf({ ...own.overlay, checksum }, data);
}

export const plannedEnd = ({ own }: BootPlan): Buffer =>
  closingFrames(own.nodeDelta, own.overlay.version, Date.now());

/** The task of a worker. */
export function streamResponse(plan: BootPlan): { readonly pieces: readonly Uint8Array[] } {
  return { pieces: [...plannedOverlay(plan).flat(), plannedEnd(plan)] };
}
