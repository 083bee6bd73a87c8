/** Records what works before a change. */
import { acceptsLoss, coversSign, signName, type SignKind } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../scene.ts';
import { messageOf, say } from '../messages.ts';
import type { Origin } from '../state/records.ts';
import { bootId, type Host } from '../system/host.ts';
import { FORMAT, loadSigns, saveSigns, type ExpectedSign, type SignMemory } from './memory.ts';
import { CannotProbe, uncheckedLines, WHOLE_KIND, type SignReading, type SignTable } from './sign.ts';

export interface ChangeAhead {
  readonly origin: Origin;
  /** See `SignReading`. */
  readonly changed: readonly string[];
  /** The entries that it takes back, if it does nothing else. */
  readonly takenBack: readonly number[];
  /** The rollout that it undoes. */
  readonly undoneRollout: number | undefined;
  /** A step has failed before, and can succeed now. */
  readonly isRetry?: boolean;
  /** The names of the items that differ now. */
  readonly differing: readonly string[];
}

type Found = Pick<ExpectedSign, 'kind' | 'subject' | 'facts'>;

/** What takes longer counts as broken. The readings after the change wait longer, so a busy node raises no alarm. */
const TIMEOUT_MS = 10_000;

/** An image has no signs, and the services of a boot wait for this program. */
export const hasSigns = (host: Host): boolean => host.hasSystemd && host.isRoot && !host.isBooting;

/** Returns what works now, and the reason for each sign that cannot be checked. The keys are the names of the signs. */
export async function readSigns(
  table: SignTable,
  { host, bundle }: Pick<Scene, 'host' | 'bundle'>,
  changed: readonly string[] = [],
): Promise<{
  readonly working: ReadonlyMap<string, Found>;
  readonly unchecked: Readonly<Record<string, string>>;
}> {
  const reading: SignReading = { host, bundle, changed: new Set(changed), timeoutMs: TIMEOUT_MS };
  const { ignoredSigns = [], requiredChecks = [] } = bundle.header;
  const found = await Promise.all(
    Object.entries(table).map(async ([kind, sign]) => {
      try {
        const subjects = ignoredSigns.includes(kind) ? [] : await sign.record(reading);
        return Array.from(
          subjects,
          ([subject, facts]) =>
            [
              subject === WHOLE_KIND ? kind : signName(kind as SignKind, subject),
              { kind, subject, facts },
            ] as const,
        );
      } catch (error) {
        return [[kind, { kind, subject: WHOLE_KIND, facts: new CannotProbe(messageOf(error)) }] as const];
      }
    }),
  );
  const lacking = requiredChecks.flatMap((required) => {
    const [kind = ''] = required.split(':');
    const isFound = found.flat().some(([name]) => name === kind || coversSign([required], name));
    const facts = new CannotProbe('it is required, but the node has no such working sign');
    return kind in table && !isFound ? [[required, { kind, subject: WHOLE_KIND, facts }] as const] : [];
  });
  const wanted = [...found.flat(), ...lacking].filter(([name]) => !coversSign(ignoredSigns, name));
  return {
    working: new Map(wanted.filter(([, { facts }]) => !(facts instanceof CannotProbe))),
    unchecked: Object.fromEntries(
      wanted.flatMap(([name, { facts }]) => (facts instanceof CannotProbe ? [[name, facts.message]] : [])),
    ),
  };
}

/** Returns the signs of earlier changes that are missing. A change that takes back their cause must bring them back. */
function openSigns(
  { signs }: SignMemory,
  { origin, takenBack }: ChangeAhead,
  isWatched: boolean,
): readonly (readonly [string, ExpectedSign])[] {
  return Object.entries(signs).flatMap(([name, sign]) => {
    if (sign.state === 'present' && !isWatched) return [];
    const isCause = takenBack.includes(sign.origin.since);
    return [
      [
        name,
        {
          ...sign,
          origin: isCause ? origin : sign.origin,
          state: sign.state === 'present' ? 'awaited' : sign.state,
        },
      ],
    ];
  });
}

/** Call this before each step that changes the node. Only the first call for a change reads the signs. */
export async function recordSigns(
  table: SignTable,
  scene: Pick<Scene, 'host' | 'bundle'>,
  change: ChangeAhead,
): Promise<void> {
  const { host, bundle } = scene;
  const { origin, takenBack, undoneRollout = Infinity } = change;
  const last = loadSigns(host);
  const isNewAttempt =
    change.isRetry === true && !Object.values(last?.signs ?? {}).some(({ state }) => state === 'unread');
  if (last?.origin.since === origin.since && !isNewAttempt) {
    const changed = [...new Set([...last.changed, ...change.changed])];
    if (changed.length > last.changed.length) saveSigns(host, { ...last, changed });
    return;
  }
  const { rollout } = bundle.header;
  const isInWave = last?.wave !== undefined && last.wave.origin.rollout === (rollout?.id ?? undoneRollout);
  const signs = new Map(
    last && openSigns(last, change, isInWave && host.clock.uptime() < (last.wave.ends ?? Infinity)),
  );
  const keptChanges = signs.size > 0 || isInWave ? (last?.changed ?? []) : [];
  const { working, unchecked: failing } = await readSigns(table, scene, change.changed);
  // A sign that an earlier change has lost is still checked.
  const unchecked = Object.fromEntries(
    Object.entries(failing).filter(([name]) => !signs.has(name) && !acceptsLoss(bundle.header, name)),
  );
  for (const line of uncheckedLines(unchecked)) say(line);
  for (const [name, found] of working) {
    const gainedAt = last && (name in last.signs ? last.signs[name]?.gainedAt : last.origin.since);
    // A way back can take away what its change has brought.
    if (gainedAt !== undefined && (takenBack.includes(gainedAt) || gainedAt >= undoneRollout))
      signs.delete(name);
    else signs.set(name, { ...found, origin, state: 'unread', gainedAt });
  }
  const begins = origin.rollout === undefined ? undefined : { origin, differed: change.differing };
  saveSigns(host, {
    format: FORMAT,
    origin,
    changed: [...new Set([...keptChanges, ...change.changed])],
    signs: Object.fromEntries([...signs].filter(([name]) => !acceptsLoss(bundle.header, name))),
    unchecked: { ...(isInWave && last.unchecked), ...unchecked },
    accepted: last?.accepted ?? {},
    retiredAt: last?.retiredAt,
    boot: bootId(host),
    bootEnds: last?.boot === bootId(host) ? last?.bootEnds : undefined,
    wave: isInWave && rollout !== undefined ? last.wave : begins,
  });
}
