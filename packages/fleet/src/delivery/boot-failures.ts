/** Logs failed boots and overlays. Repeated failures share a line, because thousands of boots can fail at once. */
import type { BootCallEnd } from '@pact-journal/boot-stream';
import type { OverlayEvent } from '@pact-journal/overlay-builder';
import { RepeatLog } from '@pact-journal/journal-auth/internal/helpers';
import { DEFECT_MESSAGE, type MemberLog } from '@pact-journal/journal/internal/member';

const MESSAGES = {
  buildFailed: 'cannot build a boot overlay',
  storeFailed: 'cannot store a boot overlay',
} as const;

export class BootFailureLog {
  readonly #lines: RepeatLog;

  constructor(log: MemberLog) {
    this.#lines = new RepeatLog(log);
  }

  overlay(event: OverlayEvent): void {
    if (event.type !== 'buildFailed' && event.type !== 'storeFailed') return;
    const { type, vcluster_id, error } = event;
    this.#lines.warn(`${type} ${vcluster_id}`, { err: error, vcluster_id }, MESSAGES[type]);
  }

  /** Logs a boot or a subscription that failed although its request was valid. */
  call({ method, defect }: BootCallEnd): void {
    if (defect === undefined) return;
    this.#lines.warn(method, { err: defect, method }, DEFECT_MESSAGE);
  }
}
