/** Prints the status of a rollout. */
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import type { CliContext } from '../context.ts';
import { formatCount } from './tables.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

/** Returns the state and the progress in one line. */
export function rolloutHeadline({
  name,
  state,
  wave,
  wave_count,
  reason,
  ended_by,
  nodes,
}: RolloutStatus): string {
  if (state === 'complete') return `${name}: complete, committed as entry ${String(ended_by)}`;
  if (state === 'undone') return `${name}: undone by entry ${String(ended_by)}: ${inSiteWords(reason)}`;
  const count = (groups: RolloutStatus['nodes']): string =>
    formatCount(groups.reduce((sum, each) => sum + each.count, 0));
  const passed = `${count(nodes.filter((each) => each.state === 'passed'))} of ${count(nodes)} nodes have passed`;
  const progress = nodes.length === 0 ? '' : `, wave ${String(wave)} of ${String(wave_count)}, ${passed}`;
  return `${name}: ${state}${progress}${reason === '' ? '' : `; waits for ${inSiteWords(reason)}`}`;
}

export const withoutSigns = (names: string): string =>
  `${names}: cannot check its vital signs: needs a newer pact-node`;

export function printRollout({ globals, out }: CliContext, status: RolloutStatus): void {
  if (globals.json) return out.json(status);
  const { author, message, nodes, scopes, undo } = status;
  out.line(rolloutHeadline(status));
  out.line(`  ${scopes}, by ${out.names.of(author)}${message === '' ? '' : `: ${inSiteWords(message)}`}`);
  if (status.plan.reboot && (status.ended_by === undefined || undo?.rebooting))
    out.line(
      `  reboots its nodes${undo ? ' again' : ''}, at most ${formatCount(status.plan.reboot.max_down)} at a time`,
    );
  if (undo !== undefined)
    out.line(`  undone on ${formatCount(undo.confirmed)} of ${formatCount(undo.total)}`);
  for (const { names, reason } of undo?.others ?? []) out.line(`    ${names}: ${inSiteWords(reason)}`);
  for (const { names, output, state } of nodes) {
    // The state already says that a vital sign has failed.
    const [first = '', ...more] = inSiteWords(output)
      .replace(/^([a-z]+:\S+: )failed: /u, '$1')
      .split('\n');
    out.line(`  ${names}: ${state}${first === '' ? '' : `: ${first}`}`);
    for (const line of more) out.line(`    ${line}`);
  }
  if (status.without_signs !== undefined) out.line(`  ${withoutSigns(status.without_signs)}`);
}
