/** The files that a member keeps outside of Raft. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing, replaceFileDurably } from '@pact-journal/utilities/internal/system';

export interface DataFiles {
  /** Returns how messages name the file. */
  pathOf(name: string): string;
  /** Resolves with undefined if the file is missing. */
  read(name: string): Promise<string | undefined>;
  /** Resolves when the new content is durable. A crash leaves the old content or the new one. */
  replace(name: string, content: string | Iterable<string>): Promise<void>;
}

export function filesIn(directory: string): DataFiles {
  const pathOf = (name: string): string => join(directory, name);
  return {
    pathOf,
    read: (name) => readFile(pathOf(name), 'utf8').catch(ignoreMissing),
    replace: (name, content) => replaceFileDurably(pathOf(name), content),
  };
}
