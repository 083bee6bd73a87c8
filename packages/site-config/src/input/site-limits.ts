/** Rejects a site that no journal can store, so that `check` fails before `apply` does. */
import { ENTRY_SIZE_BYTES_MAX, VCLUSTERS_MAX } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';

export function checkPolicyLimits(policies: ReadonlyMap<string, object>, file: string): void {
  if (policies.size > VCLUSTERS_MAX)
    throw new SiteConfigError(
      'invalidInput',
      `${file}: has policies for ${String(policies.size)} virtual clusters, but a journal can have at most ${String(VCLUSTERS_MAX)}: remove some`,
    );
  for (const [name, fields] of policies)
    if (Buffer.byteLength(JSON.stringify(fields)) > ENTRY_SIZE_BYTES_MAX)
      throw new SiteConfigError(
        'invalidInput',
        `${file}: vclusters ${name}: policy: is larger than ${String(ENTRY_SIZE_BYTES_MAX / 2 ** 20)} MiB: shorten its lists`,
      );
}
