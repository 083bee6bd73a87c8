/** What the tests of single parts pass in place of a host. */
import type { MemberLog } from '@pact-journal/journal/internal/member';

const ignore = (): undefined => undefined;

export const log: MemberLog = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  isLevelEnabled: () => false,
};
