/** The configuration of a simulated machine, and what it does to that machine. */

/** What a single rollout changes. A kernel takes effect at the next boot, and a file at once. */
export type SimulatedItem = 'file' | 'kernel';

/** A value says what it does to a node. `sickens-one-type` and `hangs-one-type` only affect one type of hardware. */
export type Value =
  'old' | 'good' | 'sickens' | 'cuts-off' | 'sickens-one-type' | 'hangs-one-type' | 'crashes-later';

/** Values by field. A number can make a value unique, as in `good.7` or `sickens.8`. */
export type FieldValues = Readonly<Record<string, string>>;
export type MachineValues = FieldValues & Readonly<Record<SimulatedItem, string>>;

/** These fields take effect at the next boot. */
export const BOOT_FIELDS: readonly string[] = ['kernel', 'driver'];
export const MOUNT_FIELDS: readonly string[] = ['home', 'scratch'];
/** A change of these fields ends a running job. */
export const DRAIN_FIELDS: readonly string[] = [...BOOT_FIELDS, ...MOUNT_FIELDS, 'fabric'];

export interface Configured {
  readonly values: MachineValues;
  /** The values at the start of the present boot. */
  readonly booted: MachineValues;
}

/** Returns the value that is in effect. */
export const inEffect = ({ booted, values }: Configured, field: string): string | undefined =>
  (BOOT_FIELDS.includes(field) ? booted : values)[field];

const suspects = new WeakMap<MachineValues, readonly string[]>();

function badFieldsOf(values: MachineValues): readonly string[] {
  const known = suspects.get(values);
  if (known !== undefined) return known;
  const fields = Object.keys(values).filter((field) => values[field]?.startsWith('sickens'));
  suspects.set(values, fields);
  return fields;
}

/** Returns true if a value that is in effect makes the health check fail. */
export function isSick(node: Configured, isOddType: boolean): boolean {
  const harms = (field: string): boolean => {
    const effect = inEffect(node, field)?.split('.')[0];
    return effect === 'sickens' || (effect === 'sickens-one-type' && isOddType);
  };
  return badFieldsOf(node.values).some(harms) || badFieldsOf(node.booted).some(harms);
}
