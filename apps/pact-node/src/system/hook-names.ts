/** The hooks, which a site's programs and the support for Slurm implement. */
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import type { ProgramOptions } from './programs.ts';

export const HOOK_NAMES = [
  'idle',
  'health',
  'resume',
  'recover',
  'jobs',
  'undone',
  'observe',
  'restart',
] as const;

export type HookName = (typeof HOOK_NAMES)[number];

/** Only the support for Slurm reads the further fields. */
export interface HookOptions extends ProgramOptions {
  /** For `observe`, unless a person runs it. */
  readonly order?: ObserverOrder;
  /** Receives Slurm's reason while a reserved test job waits. */
  readonly onWait?: ((reason: string) => void) | undefined;
}
