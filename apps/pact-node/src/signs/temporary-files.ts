/** An unprivileged user creates a file in each temporary directory, as a session of sshd sees it. */
import { cached } from '../scene.ts';
import { limitsOfSessions } from './session-limits.ts';
import {
  AS_NOBODY,
  CannotProbe,
  lastLineOf,
  lost,
  NO_ANSWER,
  TIMED_OUT,
  type Loss,
  type PathSign,
  type SignReading,
} from './sign.ts';

const DIRECTORIES = ['/tmp', '/var/tmp', '/dev/shm'];
/** Prints `DIRECTORY ok` or the directory with its error. */
const SCRIPT = `for each; do
if file=$(mktemp "$each/.pact-probe-XXXXXX" 2>&1); then rm -f "$file"; echo "$each ok"; else echo "$each \${file##*: }"; fi
done`;

const attempts = cached(async (reading: SignReading) => {
  const { view } = await limitsOfSessions(reading);
  const command = [...view, 'setpriv', ...AS_NOBODY, 'sh', '-c', SCRIPT, 'sh', ...DIRECTORIES];
  return reading.host.programs.run('env', command, { timeoutMs: reading.timeoutMs });
});

async function lossOf(reading: SignReading, directory: string): Promise<Loss | undefined> {
  const { status, stdout, output } = await attempts(reading);
  const result = new RegExp(`^${directory} (.*)`, 'mu').exec(stdout)?.[1];
  if (result === undefined)
    return status === TIMED_OUT ? NO_ANSWER : { state: 'unchecked', cause: lastLineOf(output) };
  // A job can fill the directory.
  return result === 'ok' ? undefined : { ...lost(result), canUserCause: true };
}

export const temporaryFileSign: PathSign<true> = {
  words: (directory) => [`users could write to ${directory}`, 'cannot'],
  async record(reading) {
    const found = new Map<string, true | CannotProbe>();
    for (const directory of DIRECTORIES) {
      const loss = await lossOf(reading, directory);
      if (loss?.state !== 'lost') found.set(directory, loss === undefined || new CannotProbe(loss.cause));
    }
    return found;
  },
  check: lossOf,
};
