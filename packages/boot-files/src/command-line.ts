import { COMMAND_LINE_PATH, wordsIn } from '@pact-journal/journal-state/internal/items';
import { BootFilesError } from './errors.ts';

/** Returns the parameters in one line. `file`: the content, or the reason why the node does not get it. */
export function commandLineOf(file: Uint8Array | string): string {
  if (typeof file === 'string') throw new BootFilesError('leftOut', `${COMMAND_LINE_PATH}: ${file}`);
  return wordsIn(file).join(' ');
}
