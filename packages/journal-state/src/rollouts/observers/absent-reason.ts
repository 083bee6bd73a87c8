/** The reason of a pause for classes without a test job. Later decisions recognize that pause by it. */
import { foldNames } from '../../parse/fold-names.ts';
import type { ComputeNodeId } from '../../types.ts';

const BEGINNING =
  'the required check observer:job is unknown: all nodes are off, set aside or in an emergency in the class of ';
/** The reason of a step has at most 4,096 characters. */
const NAMES_LENGTH_MAX = 3_000;

/** `nodes`: one of each class. */
export const absenceOf = (nodes: readonly ComputeNodeId[]): string =>
  BEGINNING + foldNames(nodes).slice(0, NAMES_LENGTH_MAX);

/** Other pauses quote Slurm's reasons, which can contain any words. */
export const namesAbsentClasses = (reason: string | undefined): boolean =>
  reason?.startsWith(BEGINNING) === true;
