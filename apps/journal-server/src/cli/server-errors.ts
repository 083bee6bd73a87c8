/** Turns errors of servers into errors of the command line. */
import { type CliContext, CliError, type CliErrorCode } from '@pact-journal/journal-cli/internal/commands';
import { isConfigError } from '../config/index.ts';
import { isServerError, type ServerErrorCode } from '../server/lifecycle/errors.ts';

/** For `catch`: prints all problems of a configuration except the last one, which the thrown error contains. */
export function asUsageError(context: CliContext): (error: unknown) => never {
  return (error) => {
    if (!isConfigError(error)) throw error;
    const lines = error.message.split('\n');
    for (const line of lines.slice(0, -1)) context.out.failure(line);
    throw new CliError('usage', lines.at(-1) ?? '', { cause: error });
  };
}

const meaning: Readonly<Record<ServerErrorCode, CliErrorCode>> = {
  portInUse: 'failed',
  cannotListen: 'failed',
  refused: 'refused',
  misconfigured: 'usage',
  notReady: 'unreachable',
  damaged: 'damaged',
  fatal: 'failed',
};

/** For `catch`: turns an error of a server into a CliError. */
export function serverFailure(error: unknown): never {
  if (isServerError(error)) throw new CliError(meaning[error.code], error.message, { cause: error });
  throw error;
}
