/** Finds values that are probably mistakes. They cannot be refused, because `capture` and `export` can write them. */
import type { StateDelta } from '@pact-journal/journal-state';
import { formatMode, meantMode } from './mode.ts';

/** Returns one warning per value. Each begins with `name`. */
export function doubtsAbout({ files, kernel, mounts }: StateDelta, name: string): readonly string[] {
  const modes = files.flatMap(({ key, spec }) => {
    const mode = spec !== undefined && 'mode' in spec ? spec.mode : 0;
    const meant = meantMode(mode);
    if (meant === undefined) return [];
    return [
      `${name}: files ${key}: mode: ${formatMode(mode)} is unusual; did you mean "${formatMode(meant)}"?`,
    ];
  });
  const writable = mounts.filter(({ spec }) => {
    if (spec === undefined || !('read_only' in spec) || !spec.read_only) return false;
    const options = spec.options.split(',');
    return options.includes('rw') && !options.includes('ro');
  });
  return [
    ...modes,
    ...kernel
      .filter(({ value }) => /^".*"$|\s[#;]/u.test(value ?? ''))
      .map(
        ({ key }) => `${name}: kernel ${key}: its quotes or comment become part of the value: remove them`,
      ),
    ...kernel
      .filter(({ value }) => /^(?:yes|no|true|false)$/iu.test(value ?? ''))
      .map(
        ({ key, value }) =>
          `${name}: kernel ${key}: "${value ?? ''}" stays a word: write 1 or 0 for a switch`,
      ),
    ...writable.map(
      ({ key }) => `${name}: mounts ${key}: the option rw overrides read_only: remove one of them`,
    ),
  ];
}
