export type { Effect, EffectPart, GroupEffect, Hosts, ItemEffect, NodeAction } from '../effect/types.ts';
export * from '../effect/words.ts';
export * from '../effect/item-words.ts';
export * from '../config/site-kinds.ts';
export * from '../effect/searched-lines.ts';
export type { ChangeOutcome, DeliveryOptions, ReplacedRollout } from '../submission-types.ts';
export * from '../effect/change-words.ts';
export { wantWords } from '../query/changes/wants.ts';
export { accessLostBy } from '../query/grants.ts';
