/** Checks the inventory that a node sends, and converts it into the form that a member keeps. */
import { hash } from 'node:crypto';
import type { ListedUpdate, PackageInventory } from '@pact-journal/boot-files/internal/protocol';
import { invalid } from '@pact-journal/journal/internal/member';
import { LRUCache } from 'lru-cache';
import { z } from 'zod';
import { fromLines, linesIn, nameIn, sharedText, valueIn, type PackageLines } from './package-lines.ts';

export const INVENTORY_BYTES_MAX = 2 ** 20;
const TEXT_LENGTH_MAX = 500;
const NAMES_MAX = 100;

export type InventoryStatus = Omit<PackageInventory, 'installed' | 'pending'>;

export interface KeptInventory {
  /** A `InventoryStatus` as JSON. */
  readonly status: string;
  /** Lines of `NAME VERSION`. */
  readonly installed: PackageLines;
  /** Lines of a name, and the rest of a `ListedUpdate` as JSON. */
  readonly pending: PackageLines;
  /** Lines of `NAME VERSION` for which the node has reported an update. */
  readonly outdated: PackageLines;
}

const WORD = String.raw`[!#-[\]-~]{1,1000}`;
const word = z.string().regex(new RegExp(`^${WORD}$`, 'u'), 'expected a name or a version');
// Long explanations are cut. After a refusal, the member would keep showing the previous report.
const text = z.string().transform((whole) => whole.slice(0, TEXT_LENGTH_MAX));
const names = z.array(text).transform((all) => all.slice(0, NAMES_MAX));
const LINE = new RegExp(`^${WORD} ${WORD}$`, 'u');

const Body = z.object({
  system: z.string().regex(/^\w[\w.:+-]{0,99}$/u, 'expected a word such as debian-12-x64'),
  installed: z
    .string()
    .max(INVENTORY_BYTES_MAX / 2)
    .transform((all) => linesIn(all.trimEnd()))
    .refine((lines) => lines.every((line) => LINE.test(line)), 'expected lines of NAME VERSION'),
  pending: z.array(
    z.object({
      name: word,
      version: word,
      from: word.optional(),
      security: z.enum(['fix', 'dependency']).optional(),
      securityVersion: word.optional(),
      heldBy: text.optional(),
      needsReboot: z.boolean().optional(),
      restarts: names.optional(),
      isIrreversible: z.boolean().optional(),
      isFixReversible: z.boolean().optional(),
    }),
  ),
  unknown: text.optional(),
  marksSecurity: z.boolean(),
  awaitsRestart: names,
  awaitsReboot: names,
  failedRestartCheck: text.optional(),
  failedRebootCheck: text.optional(),
  broken: names,
  imageLacks: z.number().int().min(0).optional(),
});

/** An error per item of a long list would stall the member. */
const LIST_LENGTH_MAX = 10_000;

function jsonIn(body: Buffer): unknown {
  try {
    return JSON.parse(String(body), (_key, value: unknown) => {
      if (Array.isArray(value) && value.length > LIST_LENGTH_MAX) throw new RangeError('too long');
      return value;
    });
  } catch {
    throw invalid(`the inventory must be JSON, with up to ${String(LIST_LENGTH_MAX)} items per list`);
  }
}

function convert(body: Buffer): KeptInventory {
  const { data, error } = Body.safeParse(jsonIn(body));
  if (data === undefined)
    throw invalid(
      `${['inventory', ...(error.issues[0]?.path ?? [])].join('.')}: ${error.issues[0]?.message ?? ''}`,
    );
  const { installed, pending, ...status } = data;
  return {
    status: sharedText(JSON.stringify(status satisfies InventoryStatus)),
    installed: fromLines(installed),
    pending: fromLines(
      pending.map(
        ({ name, heldBy, needsReboot, isIrreversible, isFixReversible, securityVersion, ...rest }) => {
          const listed = {
            ...rest,
            security_version: securityVersion,
            held_by: heldBy,
            needs_reboot: needsReboot,
            irreversible: isIrreversible,
            fix_reversible: isFixReversible,
          };
          return `${name} ${JSON.stringify(listed satisfies Omit<ListedUpdate, 'name'>)}`;
        },
      ),
    ),
    outdated: fromLines(pending.flatMap(({ name, from }) => (from === undefined ? [] : `${name} ${from}`))),
  };
}

const parsed = new LRUCache<string, KeptInventory>({ max: 64 });

/** A node first sends only the digest of its inventory, because an equal node has usually sent the text. */
export const isDigest = (body: Buffer): boolean =>
  /^sha256:[\da-f]{64}$/u.test(body.toString('latin1', 0, 80));

export const recentInventory = (digest: Buffer): KeptInventory | undefined => parsed.get(String(digest));

/** Throws INVALID_ARGUMENT for a malformed body. Ignores unknown fields. */
export function parseInventory(body: Buffer): KeptInventory {
  const key = `sha256:${hash('sha256', body)}`;
  const inventory = parsed.get(key) ?? convert(body);
  parsed.set(key, inventory);
  return inventory;
}

const statuses = new LRUCache<string, InventoryStatus>({
  max: 100,
  memoMethod: (json) => JSON.parse(json) as InventoryStatus,
});

export const statusOf = ({ status }: Pick<KeptInventory, 'status'>): InventoryStatus =>
  statuses.get(status) ?? statuses.memo(status);

export const updateIn = (line: string): ListedUpdate => ({
  name: nameIn(line),
  ...(JSON.parse(valueIn(line)) as Omit<ListedUpdate, 'name'>),
});
