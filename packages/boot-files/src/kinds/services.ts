import { NAME_BYTES_MAX } from '../paths.ts';
import { linkTo, textFile } from '../system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';

export const UNIT_FOLDER = '/etc/systemd/system';
export const PRESET_PATH = '/etc/systemd/system-preset/00-pact.preset';

/** States that no administrator can change. The unit file in the image decides them. */
const DECIDED_BY_THE_UNIT = new Set(['static', 'indirect', 'alias', 'generated', 'transient', 'linked']);

/** systemd.unit(5): the name, perhaps an instance, and the type. */
const UNIT = /^[\w:.\\-]+(?:@[\w:.\\-]*)?\.(?:service|socket|timer|path|target|mount|automount|swap|slice)$/u;
const HAS_TYPE = /\.(?:service|socket|timer|path|target|mount|automount|swap|slice)$/u;

/** The unit that starts the units of a type. Most units name it in their `[Install]` section. */
const STARTED_BY: Readonly<Record<string, string>> = { socket: 'sockets.target', timer: 'timers.target' };

/**
 * Translates the state of units. The journal does not know the `[Install]` section of a unit, so there are two parts:
 *
 * - a link in the `.wants` folder of the usual target, which needs no command. For a disabled unit it leads to /dev/null,
 *   so that it replaces the link of the image.
 * - a preset, with which `systemctl preset` follows the `[Install]` section, and a first boot does not undo the links.
 */
export function serviceFiles(items: ItemsByKey): Translation {
  const files: SystemFile[] = [];
  const leftOut: OmittedItem[] = [];
  const presets: string[] = [];
  for (const [key, { value }] of items) {
    const unit = unitOf(key);
    const state = stateOf(value);
    if (DECIDED_BY_THE_UNIT.has(state)) continue;
    const reason = UNIT.test(unit) && unit.length <= NAME_BYTES_MAX ? undefined : 'not the name of a unit';
    if (reason !== undefined) {
      leftOut.push({ kind: 'services', key, reason });
    } else if (state === 'masked') {
      files.push(linkTo('/dev/null', `${UNIT_FOLDER}/${unit}`));
    } else if (state === 'enabled' || state === 'disabled') {
      files.push(wantedLink(unit, state));
      presets.push(`${state === 'enabled' ? 'enable' : 'disable'} ${unit}`);
    } else {
      leftOut.push({ kind: 'services', key, reason: 'the state is not enabled, disabled or masked' });
    }
  }
  return { files: presets.length === 0 ? files : [...files, textFile(PRESET_PATH, presets)], leftOut };
}

/** The other states that `systemctl` reports, and those that only an agent brings about. */
const OTHER_STATES =
  /^(?:enabled|disabled|masked|bad|invalid|not-found|running|stopped|active|inactive|failed)$/u;

/** Returns why a value is not the state of a unit, or undefined. */
export function problemOfService(value: string): string | undefined {
  const state = stateOf(value);
  if (DECIDED_BY_THE_UNIT.has(state) || OTHER_STATES.test(state)) return undefined;
  return `expected "enabled", "disabled" or "masked", but found ${JSON.stringify(value)}; an enabled unit starts at boot`;
}

export const unitOf = (key: string): string => (HAS_TYPE.test(key) ? key : `${key}.service`);
export const stateOf = (value: string | null): string => (value ?? '').replace(/-runtime$/u, '');

/** Returns the paths of the links that mask units. No other file can have these paths. */
export function masksIn(items: ItemsByKey): ReadonlySet<string> {
  const masked = [...items].filter(([, { value }]) => stateOf(value) === 'masked');
  return new Set(masked.map(([key]) => `${UNIT_FOLDER}/${unitOf(key)}`));
}

/**
 * Returns true for the link that enables or disables a service. The image can have the same link, so it stays when the
 * declaration ends.
 */
export function isStateOfService(path: string): boolean {
  return /\/(?:multi-user|sockets|timers)\.target\.wants\//u.test(path);
}

function wantedLink(unit: string, state: 'enabled' | 'disabled'): SystemFile {
  const type = unit.slice(unit.lastIndexOf('.') + 1);
  const target = STARTED_BY[type] ?? 'multi-user.target';
  // An instance has the unit file of its template.
  const file = `/usr/lib/systemd/system/${unit.replace(/@.*\./u, '@.')}`;
  return linkTo(state === 'enabled' ? file : '/dev/null', `${UNIT_FOLDER}/${target}.wants/${unit}`);
}
