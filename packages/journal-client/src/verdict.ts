import { toEnd } from '@pact-journal/journal-state/internal/config';
import { validationSteps, type ItemVerdict } from '@pact-journal/journal-state/internal/items';

/** Validates a change for which the server does not. The client lacks the contents of its files. */
export const verdictOn = (change: Parameters<typeof validationSteps>[0]): ItemVerdict =>
  toEnd(validationSteps(change));
