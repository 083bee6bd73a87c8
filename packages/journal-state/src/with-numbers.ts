import type { EntrySeq } from './types.ts';

/** An input whose sequences can be plain numbers. */
export type WithNumbers<Input> = {
  readonly [Name in keyof Input]: EntrySeq extends Input[Name] ? Input[Name] | number : Input[Name];
};
