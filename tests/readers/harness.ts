/** Runs inside the fuzzer. It keeps one input per kind of failure and continues, so one bug does not hide the others. */
import { createHash } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { accepts, type Target } from './target.ts';

/** Processor time, because other programs can delay this one. The instrumented code is several times slower. */
const SLOW_MS = 3000;

const RUNNING = 'findings/unfinished';

const cpuMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

export function harness(target: Target, seconds: number): (input: Buffer) => Promise<void> {
  const seen = new Set<string>();
  let [inputs, results] = [0, 0];
  process.on('exit', () => {
    process.stderr.write(`results: ${results} cpu: ${Math.round(cpuMs(process.cpuUsage()) / 1000)}s\n`);
  });
  const exitWhenIdle = (before?: number): void => {
    if (inputs === before && !existsSync(RUNNING)) process.exit();
    setTimeout(exitWhenIdle, 3000, inputs).unref();
  };
  return async (input) => {
    const keep = (kind: string, text: string): void => {
      if (seen.has(kind)) return;
      seen.add(kind);
      const file = `findings/${createHash('sha256').update(kind).digest('hex').slice(0, 8)}`;
      writeFileSync(file, input);
      writeFileSync(`${file}.txt`, `${text}\n`);
    };
    // The fuzzer cannot save an input that exhausts the heap.
    writeFileSync(RUNNING, input);
    const start = process.cpuUsage();
    try {
      if (await accepts(target, () => target.read(input))) results += 1;
    } catch (error) {
      const stack = error instanceof Error ? (error.stack ?? '') : String(error);
      keep(/^ +at .*bundle.*/mu.exec(stack)?.[0] ?? stack, stack);
    }
    rmSync(RUNNING);
    if (Object.keys(Object.prototype).length > 0) throw new Error('the input has changed Object.prototype');
    const tookMs = cpuMs(process.cpuUsage(start));
    // The first input also prepares the target. A member that it starts would keep the process alive after the run.
    if ((inputs += 1) === 1) setTimeout(exitWhenIdle, seconds * 1000).unref();
    else if (tookMs > (target.slowMs ?? SLOW_MS))
      keep(`slow ${Math.floor(Math.log2(tookMs))}`, `slow: ${Math.round(tookMs)} ms`);
  };
}
