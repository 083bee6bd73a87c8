/** The fields of each kind with their types, and the item that a table of these fields declares. */
import { canonicalKey, type DeltaKind } from '@pact-journal/journal-state';
import { SiteConfigError } from '../../errors.ts';
import { FILE_FIELDS, fileOf } from './file.ts';
import { INTERFACE_FIELDS, interfaceOf } from './interface.ts';
import {
  boolean,
  commaList,
  flag,
  Fraction,
  isTable,
  meantBy,
  misspells,
  parseFields,
  required,
  text,
  truthOf,
  type ValueParser,
  type Table,
} from './values.ts';

/** `mount` would read the `ro` of "hard, ro" as an unknown option. */
const mountOptions: ValueParser<string> = (value, where) =>
  commaList(text('hard,noatime'))(value, where)
    .split(',')
    .map((option) => option.trim())
    .join(',');

export const MOUNT_FIELDS = {
  source: required('nas:/home'),
  type: text('nfs4'),
  options: mountOptions,
  read_only: flag,
};

const serviceState: ValueParser<string> = (value, where) => {
  const isEnabled = truthOf(value);
  if (isEnabled === undefined) return required('enabled')(value, where);
  return isEnabled ? 'enabled' : 'disabled';
};

/** Programs write a computed number as 1024.0, but the kernel needs 1024. */
const kernelValue: ValueParser<string> = (value, where) =>
  required('1')(value instanceof Fraction ? value.value : value, where);

/** TOML reads the end of `epel.release = "9"` as a field. */
const QUOTE_THE_KEY = '; if it is the end of the key, write the whole key in quotes';

export const SERVICE_FIELDS = { enabled: boolean, masked: boolean, state: serviceState };
const KERNEL_FIELDS = { value: kernelValue };
const PACKAGE_FIELDS = { version: text('23.10') };
const gpuModel = required('A100');

/** The part of a delta item that a table declares. */
interface Declared {
  readonly value: string | undefined;
  readonly spec?: Table;
}

interface Kind {
  /** Parses an item that is a single value. */
  readonly value: ValueParser<string>;
  /** Parses an item that is a table of fields. */
  readonly table: (table: Table, where: string) => Declared;
  /**
   * Returns true if a name in a table continues the key, and false if it is meant as a field. TOML reads
   * `vm.swappiness = 10` and `eth0.mtu = 9000` alike. `parent` is the name of the table, as the file spells it.
   */
  readonly continuesKey?: (name: string, value: unknown, parent: string) => boolean;
}

const UNIT_STATE =
  /^(?:enabled|disabled|masked|static|indirect|linked|alias|generated|running|started|stopped|(?:in)?active)(?:-runtime)?$/u;

/** Below a whole key such as "vm.swappiness", a misspelled `value` and the `state` of Ansible are meant as fields. */
function isKernelField(name: string, value: unknown, parent: string): boolean {
  if (name === 'value' || (name === 'state' && (value === 'present' || value === 'absent'))) return true;
  return parent.includes('.') && (name === 'state' || meantBy(name, ['value']) !== undefined);
}

/** Fields that other tools have for packages. */
const FOREIGN_PACKAGE_FIELD =
  /^(?:state|ensure|installed|present|enabled|name|value|release|ver|epoch|arch|repo|repository|source|url|hold)$/iu;

export const KINDS: Readonly<Record<DeltaKind, Kind>> = {
  files: { value: FILE_FIELDS.hash, table: fileOf },
  mounts: { value: MOUNT_FIELDS.source, table: mountOf },
  network: {
    value: required('ip=10.0.0.1/24 mtu=9000'),
    table: (table, where) => ({ value: interfaceOf(table, where, QUOTE_THE_KEY) }),
    // A VLAN, an InfiniBand partition, or any other name with a whole interface as its value.
    continuesKey: (name, value) =>
      /^(?:\d+|[\da-f]{4})$/u.test(name) ||
      (!Object.hasOwn(INTERFACE_FIELDS, name) &&
        typeof value === 'string' &&
        /^(?:[\w-]+=|up$|down$)/u.test(value)),
  },
  services: {
    value: serviceState,
    table: serviceOf,
    continuesKey: (name, value) =>
      canonicalKey('services', `.${name}`) === `.${name}` ||
      isTable(value) ||
      (typeof value === 'string' &&
        UNIT_STATE.test(value) &&
        meantBy(name, [...Object.keys(SERVICE_FIELDS), 'ensure', 'value']) === undefined),
  },
  kernel: {
    value: KERNEL_FIELDS.value,
    table: (table, where) => ({ value: parseFields(KERNEL_FIELDS, table, where, QUOTE_THE_KEY).value }),
    continuesKey: (name, value, parent) => isTable(value) || !isKernelField(name, value, parent),
  },
  packages: {
    value: PACKAGE_FIELDS.version,
    table: (table, where) => ({ value: parseFields(PACKAGE_FIELDS, table, where, QUOTE_THE_KEY).version }),
    continuesKey: (name) => misspells(name, ['version']) === undefined && !FOREIGN_PACKAGE_FIELD.test(name),
  },
  gpu: {
    value: gpuModel,
    table: (table, where) => ({ value: gpuModel(table, where) }),
  },
};

function mountOf(table: Table, where: string): Declared {
  const { source, type, ...spec } = parseFields(MOUNT_FIELDS, table, where);
  return { value: source, spec: { ...spec, fs_type: type } };
}

/** A unit has one state, so its fields must agree. An enabled unit starts at boot. */
function serviceOf(table: Table, where: string): Declared {
  const { enabled, masked, state } = parseFields(SERVICE_FIELDS, table, where, QUOTE_THE_KEY);
  const value = masked === true ? 'masked' : enabled === undefined ? state : serviceState(enabled, where);
  const agreeing = [undefined, value, ...(value === 'enabled' ? ['started', 'running'] : ['stopped'])];
  const isContradicted = value === 'masked' && (enabled === true || masked === false);
  if (value !== undefined && agreeing.includes(state) && !isContradicted) return { value };
  const names = Object.keys(table).join(', ');
  throw new SiteConfigError(
    'invalidInput',
    `${where}: ${names}: expected exactly one state, such as enabled = true or masked = true`,
  );
}
