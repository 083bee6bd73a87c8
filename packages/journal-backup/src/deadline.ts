/** Limits the wait for work that cannot be canceled. */
import { BackupError } from './errors.ts';

/** Rejects with `slow` if `work` takes longer than `timeoutMs`. The work then continues. */
export async function within<Result>(
  timeoutMs: number,
  doing: string,
  work: Promise<Result>,
): Promise<Result> {
  let timer: NodeJS.Timeout | undefined;
  const expired = new Promise<never>((_resolve, reject) => {
    const message = `${doing}: no response in time (${String(Math.round(timeoutMs / 1_000))} s)`;
    timer = setTimeout(() => reject(new BackupError('slow', message)), timeoutMs);
  });
  try {
    return await Promise.race([work, expired]);
  } finally {
    clearTimeout(timer);
  }
}
