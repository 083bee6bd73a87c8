/** The short ways to read and change a configuration. */
import { userInfo } from 'node:os';
import type { BlamedItem } from '@pact-journal/journal-proto';
import { PLATFORM_ADMIN, DELTA_KINDS, deltaOf } from '@pact-journal/journal-state';
import type { NewValues, DeltaKind, Identity, NewConfigEntry } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { validationSteps } from '@pact-journal/journal-state/internal/items';
import type { CommitOptions } from './options.ts';
import { entryScopeOf } from './target.ts';
import type { CommitTarget } from './target.ts';

/** The values in effect, by kind and key. A mount and a file also have attributes. */
export type Configuration = {
  readonly [Kind in DeltaKind]: Readonly<
    Record<string, Kind extends 'mounts' | 'files' ? Pick<BlamedItem, 'value' | 'spec'> : string>
  >;
};

/** Returns the complete entry. Throws a JournalStateError or a JournalClientError that names the field. */
export function newCommit(target: CommitTarget, changes: NewValues, options: CommitOptions): NewConfigEntry {
  const { author = localUser(), message, ttlSeconds = null } = options;
  return {
    author,
    emergency_reason: null,
    entry_type: 'Commit',
    ...(message === undefined ? {} : { message }),
    parent: null,
    policy_ref: null,
    scope: entryScopeOf(target),
    state_delta: deltaOf(changes),
    ttl_seconds: ttlSeconds,
  };
}

/** `commit` has always accepted these items, so it only warns. */
export function warnOfItems(entry: NewConfigEntry): void {
  const { mistake, warnings } = toEnd(validationSteps({ entry }));
  for (const text of mistake === undefined ? warnings : [mistake])
    process.emitWarning(text, 'JournalClientWarning');
}

/** Servers that check tokens take the author from the token. */
function localUser(): Identity {
  return { principal: userName(), principal_type: 'Human', role: PLATFORM_ADMIN };
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // In a container, the user often has a number but no name.
    return `uid-${String(process.getuid?.())}`;
  }
}

export async function configurationOf(items: AsyncIterable<BlamedItem>): Promise<Configuration> {
  const kinds = new Map<DeltaKind, [string, unknown][]>(DELTA_KINDS.map((kind) => [kind, []]));
  for await (const { kind, key, value, spec } of items) {
    const hasAttributes = kind === 'mounts' || kind === 'files';
    const content = hasAttributes ? { value, ...(spec === undefined ? {} : { spec }) } : (value ?? '');
    kinds.get(kind)?.push([key, content]);
  }
  return Object.fromEntries(
    [...kinds].map(([kind, keys]) => [kind, Object.fromEntries(keys)]),
  ) as Configuration;
}
