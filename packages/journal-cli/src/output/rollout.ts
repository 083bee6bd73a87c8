/** Prints the status of a rollout. */
import {
  catchUpWords,
  isQueued,
  NODE_STATE_WORDS,
  pauseWords,
  waitWords,
  type ListedRollout,
  type RolloutStatus,
} from '@pact-journal/journal-state/internal/rollouts';
import type { CliContext } from '../context.ts';
import { formatCount } from './tables.ts';
import { accessWords, inSiteWords, passedWords } from '@pact-journal/journal-state/internal/effect';
import { formatTime } from './render.ts';

/** Returns the state and the progress in one line. */
export function rolloutHeadline(status: RolloutStatus): string {
  const { name, state, wave, wave_count, reason, ended_by, nodes, plan } = status;
  if (state === 'undone') return `${name}: reverted by entry ${String(ended_by)}: ${inSiteWords(reason)}`;
  if (state === 'complete') {
    const catchUp = catchUpWords(status);
    return `${name}: complete, committed as entry ${String(ended_by)}${catchUp === undefined ? '' : `; ${passedWords(status)}; ${catchUp}`}`;
  }
  if (isQueued(status)) return `${name}: queued; ${waitWords(status)}`;
  // In a rolling plan, every node that drains can be a wave of its own.
  const waves = plan.rolling ? '' : `, wave ${String(wave)} of ${String(wave_count)}`;
  const progress = nodes.length === 0 ? '' : `${waves}, ${passedWords(status)}`;
  if (state === 'paused' && reason !== '') return `${name}: paused${progress}; ${pauseWords(status)}`;
  return `${name}: ${state}${progress}${reason === '' ? '' : `; ${waitWords(status)}`}`;
}

export const restoredAccessWords = (access: readonly string[]): string =>
  `the revert gives access back: ${accessWords(access)}`;

export function printRollout({ globals, out }: CliContext, status: ListedRollout): void {
  if (globals.json) return out.json(status);
  const { author, message, nodes, scopes, undo } = status;
  out.line(rolloutHeadline(status));
  out.line(`  ${scopes}, by ${out.names.of(author)}${message === '' ? '' : `: ${inSiteWords(message)}`}`);
  if ((status.catch_up ?? status.state) === 'paused' && status.wait)
    out.line(`  waits for a person since ${formatTime(status.wait.since)}`);
  if (status.replaced_by && status.state !== 'undone')
    out.line(`  partly replaced by entry ${status.replaced_by.join(', ')}`);
  if (status.restores_access) out.line(`  ${restoredAccessWords(status.restores_access)}`);
  if (status.plan.reboot && (status.ended_by === undefined || undo?.rebooting))
    out.line(
      `  reboots ${status.plan.reboot.nodes ? `${formatCount(status.plan.reboot.nodes.length)} of ` : ''}its nodes${undo ? ' again' : ''}, at most ${formatCount(status.plan.reboot.max_down)} at a time`,
    );
  if (undo !== undefined)
    out.line(`  reverted on ${formatCount(undo.confirmed)} of ${formatCount(undo.total)}`);
  for (const { names, reason } of undo?.others ?? []) out.line(`    ${names}: ${inSiteWords(reason)}`);
  if (undo?.since !== undefined) out.line(`  waits for these nodes since ${formatTime(undo.since)}`);
  if (undo?.testing) out.line("  waits for the observer to test the revert, and to look at users' jobs");
  for (const finding of undo?.findings ?? []) out.line(`  ${finding}`);
  for (const { names, output, state } of nodes) {
    // The state already says that a vital sign has failed.
    const [first = '', ...more] = inSiteWords(output)
      .replace(/^([a-z]+:\S+: )failed: /gmu, '$1')
      .replace(/^waits for its jobs$/u, '')
      .split('\n');
    out.line(`  ${names}: ${NODE_STATE_WORDS[state]}${first === '' ? '' : `: ${first}`}`);
    for (const line of more) out.line(`    ${line}`);
  }
  const phases = (status.phases ?? []).filter(({ phase }) => phase !== 'serving');
  if (phases.length > 0)
    out.line(
      `  phases: ${phases.map(({ count, phase, since }) => `${formatCount(count)} ${phase} since ${formatTime(since)}`).join(', ')}`,
    );
  if (status.jobs_end_by !== undefined)
    out.line(
      status.jobs_end_by === 'unknown'
        ? '  the end of some jobs is unknown'
        : `  the jobs end by ${formatTime(status.jobs_end_by)}`,
    );
  for (const { names, reason } of status.out_of_service ?? [])
    out.line(`  out of service: ${names} (${reason})`);
}
