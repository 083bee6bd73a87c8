import {
  DECIDED_BY_THE_UNIT,
  omissionOfService,
  stateOf,
  unitOf,
} from '@pact-journal/journal-state/internal/items';
import { linkTo, textFile } from '../system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';

export const UNIT_FOLDER = '/etc/systemd/system';
export const PRESET_PATH = '/etc/systemd/system-preset/00-pact.preset';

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
    const reason = omissionOfService(key, value);
    if (reason !== undefined) {
      leftOut.push({ kind: 'services', key, reason });
    } else if (state === 'masked') {
      files.push(linkTo('/dev/null', `${UNIT_FOLDER}/${unit}`));
    } else {
      files.push(wantedLink(unit, state));
      presets.push(`${state === 'enabled' ? 'enable' : 'disable'} ${unit}`);
    }
  }
  return { files: presets.length === 0 ? files : [...files, textFile(PRESET_PATH, presets)], leftOut };
}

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

function wantedLink(unit: string, state: string): SystemFile {
  const type = unit.slice(unit.lastIndexOf('.') + 1);
  const target = STARTED_BY[type] ?? 'multi-user.target';
  // An instance has the unit file of its template.
  const file = `/usr/lib/systemd/system/${unit.replace(/@.*\./u, '@.')}`;
  return linkTo(state === 'enabled' ? file : '/dev/null', `${UNIT_FOLDER}/${target}.wants/${unit}`);
}
