/** Counts what a campaign has really done. */
import { subscribe } from 'node:diagnostics_channel';
import { FEATURES } from './generators/seed.ts';
import type { Played } from './play.ts';
import { kindOf } from './script.ts';

/** Reads and checks are no operations. */
const operationsIn = (steps: Played['steps']): number =>
  steps.flatMap(({ outcomes }) => outcomes).filter((outcome) => outcome !== 'checked').length;

const isBurst = ({ line }: Played['steps'][number]): boolean => kindOf(line) === 'burst';

/** Bursts have many simple operations, which would hide how few others there are. */
export const sizeOf = (steps: Played['steps']): string =>
  `${operationsIn(steps.filter((step) => !isBurst(step)))} operations and ${operationsIn(steps.filter(isBurst))} more in bursts`;

function outcomesOf(steps: Played['steps']): string {
  const count = (wanted: string): number =>
    steps.flatMap(({ outcomes }) => outcomes).filter((outcome) => outcome === wanted).length;
  return `${count('done')} done, ${count('refused')} refused, ${count('unknown')} failed or unanswered`;
}

export class Summary {
  readonly #runs: Played[] = [];
  /** The methods that a generator names, and that no step has called. */
  readonly uncalled = new Set(Object.values(FEATURES).flatMap(({ methods = [] }) => methods));

  constructor() {
    subscribe('http2.client.stream.created', (message) => {
      const path = (message as { headers: Record<string, string> }).headers[':path'] ?? '';
      this.uncalled.delete(
        path.startsWith('/boot/') ? path.replace(/.*\//u, 'POST ') : path.replace(/.*\./u, ''),
      );
    });
  }

  get failed(): number {
    return this.#runs.filter(({ failure }) => failure !== undefined).length;
  }

  add(played: Played): void {
    this.#runs.push(played);
    // `pact-node` sends this request from its own process.
    if (played.steps.some(({ line }) => kindOf(line) === 'node-commit')) this.uncalled.delete('POST commit');
  }

  lines(isDetailed: boolean): readonly string[] {
    const passed = this.#runs.filter(({ failure }) => failure === undefined);
    const steps = passed.flatMap((run) => run.steps).filter(({ outcomes }) => outcomes[0] !== 'checked');
    const checks = new Map<string, number>();
    for (const [name, count] of passed.flatMap((run) => [...run.checks]))
      checks.set(name, (checks.get(name) ?? 0) + count);
    const kinds = isDetailed ? steps.map(({ line }) => kindOf(line)) : [];
    return [
      ...[...new Set(kinds)]
        .sort()
        .map((kind) => `  ${kind}: ${outcomesOf(steps.filter((_, at) => kinds[at] === kind))}`),
      `compared: ${[...checks].map(([name, count]) => `${count} ${name}`).join(', ')}`,
      `methods without a call: ${isDetailed ? [...this.uncalled].join(', ') || 'none' : this.uncalled.size}`,
      `the runs that passed have ${sizeOf(steps)}`,
      `operations: ${outcomesOf(steps.filter((step) => !isBurst(step)))}`,
      `in bursts: ${outcomesOf(steps.filter(isBurst))}`,
      `${passed.length} passed, ${this.failed} failed`,
    ];
  }
}
