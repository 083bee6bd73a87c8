/** Finds values that are probably mistakes. They cannot be refused, because `capture` and `export` can write them. */
import type { StateDelta } from '@pact-journal/journal-state';
import { formatMode, looksLikeDigits } from './mode.ts';
import { truthOf } from './values.ts';

/** Returns one warning per value. Each begins with `name`. */
export function doubtsAbout(
  { files, kernel, mounts, services }: StateDelta,
  name: string,
): readonly string[] {
  const modes = files.flatMap(({ key, spec }) => {
    if (spec === undefined || !('mode' in spec) || !looksLikeDigits(spec.mode)) return [];
    const meant = String(spec.mode).padStart(4, '0');
    return [`${name}: files ${key}: mode: ${formatMode(spec.mode)} is unusual; did you mean "${meant}"?`];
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
    ...services
      .filter(({ value }) => truthOf(value) !== undefined)
      .map(
        ({ key, value }) =>
          `${name}: services ${key}: "${value ?? ''}" has no effect: write enabled or disabled`,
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
