/** Builds the release that the upgrade tests run: the commit or tag in `PACT_RELEASE`, or else the newest release. */
import { builtRelease } from './built-release.ts';

/** Replace it with the tag of each new release. */
export const NEWEST_RELEASE = '545b3acb';

export function setup(): void {
  process.env['PACT_RELEASE_DIRECTORY'] = builtRelease(process.env['PACT_RELEASE'] ?? NEWEST_RELEASE);
}
