/** Parses the options of a submitted change. */
import type { DeliveryOptions, Submission } from '../submission-types.ts';
import { parseMembers } from './change.ts';
import { boolean, id } from './fields.ts';
import { objectOf, type FieldParsers, type Parser } from './object.ts';
import { optional, parseSequence } from './rollout.ts';
import { parseNodeLimit, parseWaves } from './waves.ts';

const flag: Parser<true | undefined> = (json, path) => boolean(json ?? false, path) || undefined;

/** The plan checks the ranges of the times. */
export const DELIVERY_FIELDS: FieldParsers<DeliveryOptions> = {
  boot_seconds: optional(parseSequence),
  drain: flag,
  healthy_seconds: optional(parseSequence),
  is_removal: flag,
  max_down: optional((json, path) => parseNodeLimit(json, path, 1)),
  max_failed: optional((json, path) => parseNodeLimit(json, path, 0)),
  no_inherit: flag,
  now: flag,
  queue: flag,
  reboot: flag,
  reboot_nodes: optional(parseMembers),
  silent_seconds: optional(parseSequence),
  timeout_seconds: optional(parseSequence),
  together: flag,
  waves: optional(parseWaves),
};

export const parseDeliveryOptions: Parser<DeliveryOptions> = objectOf(DELIVERY_FIELDS);

export const parseSubmission: Parser<Submission | undefined> = optional(
  objectOf<Submission>({ digest: id, options: parseDeliveryOptions }),
);
