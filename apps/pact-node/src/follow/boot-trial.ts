/** The changes with which the node has not booted yet. Pure. */
import { parseItem, withContent, type BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import type { ChangedItem, Trials, TriedChange } from './decide/trials.ts';
import { inForce } from './trial.ts';

/** Each item has its version from the last good boot in `former`, even if it has returned to it. */
export type BootChange = Pick<TriedChange, 'origin' | 'items'>;

export interface BootTrial {
  /** The last boot in which the system has run. It must not try what has arrived since its start. */
  readonly boot?: string | undefined;
  readonly trying?: BootChange | undefined;
  /** The boot that has taken its change back, and must end. */
  readonly wentBack?: string | undefined;
  /** For the next boot. */
  readonly next?: BootChange | undefined;
}

/** An error in these can stay hidden until a boot. */
const READ_AT_BOOT =
  /^\/(?:etc|usr\/lib|lib)\/(?:fstab|crypttab|systemd|udev|modprobe\.d|modules-load\.d|tmpfiles\.d|lvm|mdadm|multipath|selinux)(?:[/.]|$)/u;

/** The former content can stay on the disk for months, so it must not be a secret. */
const isSecret = ({ former = '' }: ChangedItem): boolean => withContent(parseItem(former))?.isSecret === true;

const affectsBoot = ({ tried, former = '' }: ChangedItem): boolean => {
  const { type, key } = parseItem(tried ?? former);
  return type === 'mount' || type === 'unit' || READ_AT_BOOT.test(key);
};

/** The oldest comes first. */
function merged(...changes: readonly (BootChange | undefined)[]): BootChange | undefined {
  const byId = new Map<string, ChangedItem>();
  for (const item of changes.flatMap((change) => change?.items ?? []))
    byId.set(item.id, { ...(byId.get(item.id) ?? item), tried: item.tried });
  const items = [...byId.values()].filter((item) => item.tried !== item.former || !isSecret(item));
  const origin = changes.findLast((change) => change !== undefined)?.origin;
  return origin && { origin, items };
}

/** A rollout with reboots tries all its items at the boot. */
export function addChange(
  trial: BootTrial,
  { origin, items }: BootChange,
  reboot: BundleHeader['reboot'],
): BootTrial {
  const names = new Set(items.filter(affectsBoot).map(({ name }) => name));
  const ids = new Set(
    [trial.trying, trial.next].flatMap((change) => change?.items.map(({ id }) => id) ?? []),
  );
  const chosen = items.filter(
    (item) =>
      reboot?.phase === 'forward' ||
      ids.has(item.id) ||
      (!isSecret(item) && (item.name === '' ? affectsBoot(item) : names.has(item.name))),
  );
  return chosen.length === 0 ? trial : { ...trial, next: merged(trial.next, { origin, items: chosen }) };
}

const unconfirmed = ({ open }: Trials): TriedChange | undefined =>
  open?.phase === 'back' ? undefined : open;

/** Idempotent within a boot. An earlier boot can have ended before it had a result. */
export const beginBoot = (trial: BootTrial, trials: Trials, boot: string | undefined): BootTrial =>
  trial.boot === boot ? trial : { boot, trying: merged(trial.trying, trial.next, unconfirmed(trials)) };

/** An open trial can still return to a version that has never booted, so such an item keeps its way back. */
export function confirmBoot({ boot, trying, next }: BootTrial, { open }: Trials): BootTrial {
  const formers = new Map(open?.items.map(({ id, former }) => [id, former]));
  const items = trying?.items.filter(({ id, former }) => formers.has(id) && formers.get(id) !== former) ?? [];
  return { boot, next: merged(trying && items.length > 0 ? { ...trying, items } : undefined, next) };
}

const linesOf = ({ items }: Bundle): ReadonlyMap<string, string> =>
  new Map(items.map(({ id, line }) => [id, line]));

/** Returns the trials with the change of the boot held back, or undefined if the node has no such change. */
export function holdBoot(
  trial: BootTrial,
  trials: Trials,
  bundle: Bundle,
  failure: string,
): Trials | undefined {
  const all = merged(trial.trying, trial.next, unconfirmed(trials));
  const [declared, present] = [linesOf(bundle), linesOf(inForce(bundle, trials))];
  const items = all?.items.flatMap((item) =>
    present.get(item.id) === item.former ? [] : { ...item, tried: declared.get(item.id) },
  );
  if (all === undefined || items?.some(({ name }) => name !== '') !== true) return undefined;
  const own: TriedChange = {
    ...all,
    items,
    phase: 'back',
    seconds: 0,
    hasBooted: true,
    bootFailure: failure,
  };
  const open = trials.open?.phase === 'back' ? trials.open : undefined;
  // Its former items are the oldest, and the last one counts.
  return { ...trials, open, held: [...(trials.held ?? []), own] };
}
