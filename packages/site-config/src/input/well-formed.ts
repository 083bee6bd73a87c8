/** Refuses values that the translation to boot files cannot read. */
import { fileSpecOf, isSystemFolder, problemOfItem } from '@pact-journal/boot-files/internal/translation';
import { DELTA_KINDS, type DeltaItem, type StateDelta } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { endsOfRanges } from '../plan/interfaces.ts';

/** Throws for the first malformed value. `name` is the file and the table, if the values come from one. */
export function checkWellFormed(delta: StateDelta, name?: string): void {
  for (const kind of DELTA_KINDS)
    for (const item of delta[kind]) {
      const file = name === undefined ? '' : `${name}: `;
      for (const each of kind === 'network' ? endsOfRanges(item, file) : [item]) {
        const problem = problemOfItem(kind, each) ?? mistakeIn(each);
        if (problem !== undefined)
          throw new SiteConfigError('invalidInput', `${file}${kind} ${item.key}: ${problem}`);
      }
    }
}

/** The kernel knows only lowercase types. FUSE has any subtype after a dot. */
const FILE_SYSTEM = /^(?:[a-z\d][a-z\d_-]*(?:\.\S+)?)?$/u;

function mistakeIn(item: DeltaItem): string | undefined {
  const { action, key, spec } = item;
  if (action === 'Unset') return undefined;
  if (
    spec !== undefined &&
    'fs_type' in spec &&
    !spec.fs_type.split(',').every((type) => FILE_SYSTEM.test(type))
  )
    return `type: expected a type of file system such as "nfs", but found ${JSON.stringify(spec.fs_type)}`;
  return fileSpecOf(item).purge === true && (key === '/' || isSystemFolder(key))
    ? 'purge: the system needs the files in this folder'
    : undefined;
}
