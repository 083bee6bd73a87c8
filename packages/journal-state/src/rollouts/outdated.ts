/**
 * The one rule for a `pact-node` from before `OLDEST_RELEASE`. It boots and gets commits, but can report success for items that it
 * ignores. So a rollout does not start while it runs, and otherwise treats it like a node that is off. Only its failures count.
 */
import { OLDEST_RELEASE } from '../parse/rules.ts';
import { textOf } from '../reasons.ts';

export const NEEDS_UPGRADE: string = textOf({ code: 'tooOld' });

export const UPGRADE_ADVICE: string = `install pact-node ${OLDEST_RELEASE.version} or newer there, or commit without checks with --now`;

/** Returns true for a long poll with a lower `pact-level`, or without that header. */
export const isOutdated = (poll: { readonly level?: number | undefined } | undefined): boolean =>
  poll !== undefined && (poll.level ?? 0) < OLDEST_RELEASE.level;
