/** Reads commands from entries. An entry can contain any bytes, because a caller can skip the checks of the library. */
import type { Command } from './commands.ts';
import { DEPTH_MAX, isDeeperThan } from './json-text.ts';

type Check = (value: unknown) => boolean;

const text: Check = (value) => typeof value === 'string';
const number: Check = Number.isFinite;
/** JSON writes an infinite number as null. */
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || value === null || check(value);
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);

function having(fields: Readonly<Record<string, Check>>): Check {
  const checks = Object.entries(fields);
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    checks.every(([name, check]) => check(Reflect.get(value, name)));
}

const REQUEST = having({ lock: text, session: text, request: number });
const CHANGE = { map: text, maxBytes: optional(number), under: optional(listOf(REQUEST)) };
/** Every process checks every write, so this reads the fields directly. */
const SET: Check = (value) => {
  const { type, map, key, maxBytes, under } = Object(value) as Record<string, unknown>;
  return type === 'set' && text(key) && CHANGE.map(map) && CHANGE.maxBytes(maxBytes) && CHANGE.under(under);
};

/** The fields that the state stores or computes with. It only compares the others for equality. */
const SHAPES = new Map<unknown, Check>(
  Object.entries({
    open: having({ session: text, directory: text, ttlMs: number, after: optional(number) }),
    renew: having({ session: text }),
    end: having({ session: text }),
    acquire: REQUEST,
    release: REQUEST,
    claim: having({ job: text, timeMs: number }),
    raise: having({ level: Number.isSafeInteger }),
    set: SET,
    sets: having({ sets: listOf(SET) }),
    transact: having({
      ...CHANGE,
      session: optional(text),
      versions: listOf((pair) => Array.isArray(pair) && text(pair[0])),
      writes: listOf(having({ key: text })),
    }),
  } satisfies Record<Command['type'], Check>),
);

/** Returns undefined unless the text is a command. A new kind of command needs a level, so an unknown one is no command. */
export function parseCommand(json: string): Command | undefined {
  let parsed: { readonly type?: unknown } | null;
  try {
    parsed = JSON.parse(json) as typeof parsed;
  } catch {
    return undefined;
  }
  return SHAPES.get(parsed?.type)?.(parsed) === true ? (parsed as Command) : undefined;
}

/** Returns true if a value in the text of a command has more levels than a new value may have. */
export const isTooDeep = (json: string, { type }: Command): boolean =>
  isDeeperThan(json, DEPTH_MAX + (type === 'transact' || type === 'sets' ? 3 : 1));
