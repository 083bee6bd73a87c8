/** The names and states of units. */
import { NAME_BYTES_MAX } from './paths.ts';

/** States that no administrator can change. The unit file in the image decides them. */
export const DECIDED_BY_THE_UNIT = new Set([
  'static',
  'indirect',
  'alias',
  'generated',
  'transient',
  'linked',
]);

/** systemd.unit(5): the name, perhaps an instance, and the type. */
const UNIT = /^[\w:.\\-]+(?:@[\w:.\\-]*)?\.(?:service|socket|timer|path|target|mount|automount|swap|slice)$/u;
const HAS_TYPE = /\.(?:service|socket|timer|path|target|mount|automount|swap|slice)$/u;

/** The other states that `systemctl` reports, and those that only an agent brings about. */
const OTHER_STATES =
  /^(?:enabled|disabled|masked|bad|invalid|not-found|running|stopped|active|inactive|failed)$/u;

/** Returns why an item is not a unit with a state, or undefined. */
export function mistakeInService(key: string, value: string): string | undefined {
  // A capture can list a unit file with any name, but not in a state that an administrator has set.
  if (!isUnit(unitOf(key)) && !/^(?:bad|invalid|static)$/u.test(value))
    return 'expected the name of a unit, such as slurmd.service';
  const state = stateOf(value);
  if (DECIDED_BY_THE_UNIT.has(state) || OTHER_STATES.test(state)) return undefined;
  return `expected "enabled", "disabled" or "masked", but found ${JSON.stringify(value)}; an enabled unit starts at boot`;
}

export const unitOf = (key: string): string => (HAS_TYPE.test(key) ? key : `${key}.service`);
export const stateOf = (value: string | null): string => (value ?? '').replace(/-runtime$/u, '');

const isUnit = (unit: string): boolean => UNIT.test(unit) && unit.length <= NAME_BYTES_MAX;

export function omissionOfService(key: string, value: string | null): string | undefined {
  if (!isUnit(unitOf(key))) return 'not the name of a unit';
  return /^(?:enabled|disabled|masked)$/u.test(stateOf(value))
    ? undefined
    : 'the state is not enabled, disabled or masked';
}
