/** The hooks, which a site's programs and the support for Slurm implement. */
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
