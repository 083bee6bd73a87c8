/** Names of the first release. */
import type { SystemCallObserver } from './faulty-file-system.ts';

/** @deprecated Use `SystemCallObserver`. */
export type CallObserver = SystemCallObserver;
