/** Builds and runs the Go program in the folder `checker`, which passes a history to Porcupine. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

export interface Verdict {
  /** The keys whose operations are not linearizable. */
  readonly illegal: readonly string[];
  /** The keys for which the search timed out. */
  readonly undecided: readonly string[];
}

export type Checker = (historyFile: string) => Promise<Verdict>;

/** Builds the program in `folder`. The first build downloads Porcupine. */
export async function buildChecker(folder: string): Promise<Checker> {
  const program = join(folder, 'checker');
  try {
    await promisify(execFile)('go', ['build', '-buildvcs=false', '-o', program], {
      cwd: join(import.meta.dirname, 'checker'),
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new Error('the checker needs the program go: install Go 1.19 or newer', { cause: error });
  }
  return async (file) => JSON.parse((await promisify(execFile)(program, [file])).stdout) as Verdict;
}
