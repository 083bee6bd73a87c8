import type { NewConfigEntry, Scope } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import type { MemberLog } from '../src/observers.ts';

const ignore = (): undefined => undefined;

export const log: MemberLog = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  isLevelEnabled: () => false,
};

export function commitOf(
  key: string,
  value: string,
  scope: Scope,
  more: Partial<NewConfigEntry> = {},
): NewConfigEntry {
  return { ...aCommit(scope, { kernel: { [key]: value } }), ...more };
}
