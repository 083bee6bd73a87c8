export type { Effect, EffectPart, GroupEffect, Hosts, ItemEffect, NodeAction } from '../effect/types.ts';
export * from '../effect/words.ts';
