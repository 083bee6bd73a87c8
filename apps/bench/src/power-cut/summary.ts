/** Combines and prints the rounds of a measurement. */
import { median, print, round, thousands } from '../report.ts';
import type { RoundFigures } from './measure.ts';

/** Returns medians, but the highest memory, and the sums of everything that went wrong. */
export function summarize(rounds: readonly RoundFigures[]): RoundFigures {
  type Figure = Exclude<keyof RoundFigures, 'failures'>;
  const all = (name: Figure): number[] => rounds.map((figures) => figures[name]);
  const middle = (name: Figure): number => round(median(all(name)));
  const sum = (name: Figure): number => all(name).reduce((a, b) => a + b, 0);
  const failures: Record<string, number> = {};
  for (const [reason, count] of rounds.flatMap((figures) => Object.entries(figures.failures)))
    failures[reason] = (failures[reason] ?? 0) + count;
  return {
    boots_per_s: middle('boots_per_s'),
    cpu_ms_per_boot: middle('cpu_ms_per_boot'),
    main_process_ms_per_boot: middle('main_process_ms_per_boot'),
    generator_cpu_ms_per_boot: middle('generator_cpu_ms_per_boot'),
    bytes_per_boot: Math.round(median(all('bytes_per_boot'))),
    connections_per_boot: middle('connections_per_boot'),
    handshake_p99_ms: middle('handshake_p99_ms'),
    commit_p99_ms: middle('commit_p99_ms'),
    memory_mib: Math.round(Math.max(...all('memory_mib'))),
    deferrals: sum('deferrals'),
    failed_commits: sum('failed_commits'),
    failures,
  };
}

/** A ratio above 1 means that the journal is better. */
export function ratiosOf(ours: RoundFigures, peer: RoundFigures): Readonly<Record<string, number>> {
  return {
    rate: round(ours.boots_per_s / peer.boots_per_s),
    cpu: round(peer.cpu_ms_per_boot / ours.cpu_ms_per_boot),
    bytes: round(peer.bytes_per_boot / ours.bytes_per_boot),
    memory: round(peer.memory_mib / ours.memory_mib),
    commit_p99: round(peer.commit_p99_ms / ours.commit_p99_ms),
  };
}

export function printFigures(label: string, figures: RoundFigures): void {
  const failures = Object.entries(figures.failures);
  const parts = [
    `${thousands(figures.boots_per_s)} boots/s`,
    `CPU ${round(figures.cpu_ms_per_boot)} ms (main process ${figures.main_process_ms_per_boot.toFixed(2)}, generator ${round(figures.generator_cpu_ms_per_boot)})`,
    `${thousands(figures.bytes_per_boot)} bytes`,
    `${thousands(figures.memory_mib)} MiB`,
    `p99: handshake ${round(figures.handshake_p99_ms)} ms, commit ${round(figures.commit_p99_ms)} ms`,
    `${failures.reduce((sum, [, count]) => sum + count, 0)} failed`,
    `${figures.deferrals} told to return`,
  ];
  print(`  ${label.padEnd(16)} ${parts.join(', ')}`);
  for (const [reason, count] of failures) print(`    ${count} failed: ${reason}`);
  if (figures.failed_commits > 0) print(`    ${figures.failed_commits} commits failed`);
}
