/** The size limits of each version of the rules. */
import {
  ENTRY_SIZE_BYTES_MAX,
  FILE_CONTENT_SIZE_BYTES_MAX,
  LISTED_ITEMS_MAX,
  LISTED_NODES_MAX,
  SIZE_LIMITS,
  type SizeLimits,
} from '../limits.ts';
import type { Change } from '../types.ts';
import { deltaSize } from './delta.ts';
import { RULES_FOR_LARGE_SITES, RULES_FOR_LONG_HISTORIES } from './rules.ts';
import { nodesIn } from './scope.ts';

export const SMALL_LIMITS: SizeLimits = {
  listedNodes: LISTED_NODES_MAX,
  listedItems: LISTED_ITEMS_MAX,
  changeBytes: ENTRY_SIZE_BYTES_MAX,
  contentBytes: FILE_CONTENT_SIZE_BYTES_MAX,
};

const OF_VERSION_6: SizeLimits = { ...SIZE_LIMITS, listedNodes: 100_000, contentBytes: 8 * 2 ** 20 };

export const sizeLimits = (rules: number): SizeLimits =>
  rules < RULES_FOR_LARGE_SITES
    ? SMALL_LIMITS
    : rules < RULES_FOR_LONG_HISTORIES
      ? OF_VERSION_6
      : SIZE_LIMITS;

/** Returns the nodes times their items. */
export const itemsOf = ({ values }: Pick<Change, 'values'>): number =>
  values.reduce(
    (sum, { scope, state_delta }) =>
      sum + Math.max(1, nodesIn(scope).length) * Math.max(1, deltaSize(state_delta)),
    0,
  );
