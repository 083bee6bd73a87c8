/** Compares the node with what worked before. A lost sign stays a problem until it is back, or its loss is declared or accepted. */
import { isDeepStrictEqual } from 'node:util';
import { digestOf, coversSign, uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { groupedBy, type Scene } from '../scene.ts';
import { messageOf, say } from '../messages.ts';
import type { Origin } from '../state/records.ts';
import { bootId } from '../system/host.ts';
import { loadSigns, saveSigns, type ExpectedSign, type SignMemory, type Wave } from './memory.ts';
import {
  CannotProbe,
  listUnchecked,
  lost,
  STARTING,
  type Look,
  type Loss,
  type SignReading,
  type SignTable,
  type Unchecked,
} from './sign.ts';

export interface MissingSign {
  readonly name: string;
  /** Undefined while it still starts. */
  readonly sentence: string | undefined;
  readonly origin: Origin;
}

export interface SignVerdict {
  readonly missing: readonly MissingSign[];
  /** The signs that the node could not check in the current rollout. */
  readonly unchecked: readonly Unchecked[];
  /** See `SignReading`. */
  readonly changed: readonly string[];
  /** During the healthy time of a wave: each other item that differs is a loss. */
  readonly wave: Wave | undefined;
  /** See `SignMemory`. */
  readonly retiredAt: number | undefined;
  /** Returns true if the administrator has accepted this loss for the change, or the policy for all changes. */
  readonly isAccepted: (name: string, origin: Origin) => boolean;
}

export interface SignCheck {
  readonly canWrite: boolean;
  /** A unit or a mount can still be on its way, so the healthy time can begin later. */
  readonly isUnsettled?: boolean;
  /** The rollout that this run has undone. */
  readonly undoes: number | undefined;
  /** The administrator accepts these losses of all earlier changes. */
  readonly accepts: readonly string[];
}

type Node = Pick<Scene, 'host' | 'bundle'>;
type Signs = readonly (readonly [name: string, ExpectedSign])[];

const TIMEOUT_MS = 20_000;
/** A service can drop a connection while it reloads, so a loss counts only if a second reading confirms it. */
const CONFIRM_SECONDS = 1;
const BOOT_SECONDS = 90;
/** The node looks about this often during the healthy time. */
const LOOK_SECONDS = 4;
/** Their loss can end with the reboot of a rollout. */
const NEED_REBOOT = new Set(['unit', 'port', 'mount', 'host']);

async function findLosses(
  table: SignTable,
  node: Node,
  memory: SignMemory,
  due: Signs,
  explains: boolean,
): Promise<ReadonlyMap<string, Loss | undefined>> {
  const reading: SignReading = { ...node, changed: new Set(memory.changed), timeoutMs: TIMEOUT_MS, explains };
  const byKind = groupedBy(Object.values(memory.signs), ({ kind }) => kind);
  const check = async ({ kind, subject, facts }: ExpectedSign): Promise<Loss | undefined> =>
    table[kind]?.check(reading, subject, facts, byKind.get(kind)?.map((each) => each.subject) ?? []);
  const failure = (error: unknown): Loss => {
    if (!(error instanceof CannotProbe)) return lost(messageOf(error));
    return { state: 'unchecked', cause: error.message };
  };
  return new Map(
    await Promise.all(due.map(async ([name, sign]) => [name, await check(sign).catch(failure)] as const)),
  );
}

const isDown = (loss: Loss | undefined): boolean => loss?.state === 'lost' || loss?.state === 'elsewhere';

async function confirmedLosses(
  table: SignTable,
  node: Node,
  memory: SignMemory,
  due: Signs,
): Promise<ReadonlyMap<string, Loss | undefined>> {
  const losses = await findLosses(
    table,
    node,
    memory,
    due,
    due.some(([, { state }]) => state === 'lost'),
  );
  const fresh = due.filter(([name, { state }]) => state !== 'lost' && isDown(losses.get(name)));
  if (fresh.length === 0) return losses;
  await node.host.clock.sleep(CONFIRM_SECONDS);
  return new Map([...losses, ...(await findLosses(table, node, memory, fresh, true))]);
}

const stampsOf = (table: SignTable, look: Look): Wave['stamps'] =>
  Object.fromEntries(
    Object.entries(table).map(([kind, sign]) => {
      const stamp = sign.stamp(look);
      return [kind, stamp && digestOf(stamp)];
    }),
  );

/** Takes note of a boot, of the end of a rollout, and of what the administrator accepts. */
function updated(
  memory: SignMemory,
  { host, bundle: { header } }: Node,
  { undoes, accepts }: SignCheck,
): SignMemory {
  const hasBooted = memory.boot !== bootId(host);
  const isInWave = header.rollout !== undefined && memory.wave?.origin.rollout === header.rollout.id;
  const names = [...(header.acceptedLosses ?? []), ...accepts];
  const signs = Object.entries(memory.signs).flatMap(([name, sign]): Signs => {
    if (coversSign([...names, ...(header.ignoredSigns ?? [])], name)) return [];
    if (undoes !== undefined && sign.origin.rollout === undoes)
      return [[name, { ...sign, origin: { since: header.sequence, undoes } }]];
    return [[name, hasBooted && isInWave && sign.state === 'present' ? { ...sign, state: 'unread' } : sign]];
  });
  return {
    ...memory,
    signs: Object.fromEntries(signs),
    accepted: { ...memory.accepted, ...Object.fromEntries(names.map((name) => [name, header.sequence])) },
    boot: bootId(host),
    bootEnds: hasBooted ? host.clock.uptime() + BOOT_SECONDS : memory.bootEnds,
    wave: isInWave
      ? memory.wave && { ...memory.wave, ...(hasBooted && { ends: undefined, watchEnds: undefined }) }
      : undefined,
  };
}

/** Call this at the end of each run. It reads nothing if all signs are present and no healthy time runs. */
export async function checkSigns(
  table: SignTable,
  node: Node,
  check: SignCheck,
): Promise<SignVerdict | undefined> {
  const { host, bundle } = node;
  const stored = loadSigns(host);
  if (stored === undefined) return undefined;
  const memory = updated(stored, node, check);
  const { wave, bootEnds = 0 } = memory;
  const { rollout, reboot, ignoredSigns = [] } = bundle.header;
  const now = host.clock.uptime();
  const isWatched = wave !== undefined && now < Math.max(wave.ends ?? Infinity, wave.watchEnds ?? 0);
  const stamps = isWatched ? stampsOf(table, { host }) : wave?.stamps;
  const hasMoved = (kind: string): boolean => isWatched && (stamps?.[kind] ?? '') !== wave.stamps?.[kind];
  const awaitsReboot = reboot?.phase === 'forward' && reboot.boot === bootId(host);
  const due = Object.entries(memory.signs).filter(
    ([, { kind, state }]) => state !== 'present' || hasMoved(kind),
  );
  const losses = await confirmedLosses(table, node, memory, due);
  const signs = new Map(Object.entries(memory.signs));
  const unchecked = { ...memory.unchecked };
  const missing: MissingSign[] = [];
  for (const [name, sign] of due) {
    const { kind, subject, state, origin } = sign;
    const found = losses.get(name);
    if (awaitsReboot && NEED_REBOOT.has(kind) && found !== undefined && found.outlastsReboot !== true)
      continue;
    const loss = isDown(found) && state !== 'lost' && now < bootEnds ? STARTING : found;
    // What has survived the change, and then fails with another server or through its user, is no loss of the change.
    const isExcused = state === 'present' && (loss?.state === 'elsewhere' || loss?.canUserCause === true);
    if (loss === undefined) signs.set(name, { ...sign, state: 'present', origin: wave?.origin ?? origin });
    else if (loss.state === 'intended' || (isExcused && loss.state === 'lost')) signs.delete(name);
    else if (loss.state === 'unchecked' || isExcused) {
      say(uncheckedLine(name, loss.cause));
      unchecked[name] = loss.cause;
      signs.delete(name);
    } else {
      const [before = '', after = ''] = table[kind]?.words(subject) ?? [];
      const change = origin.undoes === undefined || state === 'unread' ? 'this change' : 'the undone change';
      const sentence = isDown(loss)
        ? `${before} before ${change}, and now ${after}: ${loss.cause}`
        : undefined;
      signs.set(name, { ...sign, state: sentence === undefined && state !== 'lost' ? 'awaited' : 'lost' });
      missing.push({ name, origin, sentence });
    }
  }
  const ends = host.clock.uptime() + (rollout?.healthySeconds ?? 0) + LOOK_SECONDS;
  const next: SignMemory = {
    ...memory,
    signs: Object.fromEntries(signs),
    unchecked,
    retiredAt: due.find(([name]) => losses.get(name)?.retiresNode)?.[1].origin.since ?? memory.retiredAt,
    wave: wave && {
      ...wave,
      stamps,
      watchEnds: check.isUnsettled === true ? ends : wave.watchEnds,
      ends: missing.some(({ sentence }) => sentence === undefined) ? undefined : (wave.ends ?? ends),
    },
  };
  if (check.canWrite && !isDeepStrictEqual(JSON.parse(JSON.stringify(next)), stored)) saveSigns(host, next);
  return {
    missing,
    unchecked: wave === undefined ? [] : listUnchecked(unchecked),
    changed: memory.changed,
    retiredAt: next.retiredAt,
    // A node that has passed gets jobs, and their prologs can change files.
    wave: now < (wave?.ends ?? Infinity) - LOOK_SECONDS ? wave : undefined,
    isAccepted: (name, { since }) =>
      coversSign(
        [
          ...ignoredSigns,
          ...Object.keys(next.accepted).filter((each) => since <= (next.accepted[each] ?? -1)),
        ],
        name,
      ),
  };
}
