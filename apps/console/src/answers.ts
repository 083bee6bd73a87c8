export type * from '../../journal-server/src/server/console/answers.ts';
export type { ConditionAnswer as Condition } from '../../journal-server/src/server/console/answers.ts';
