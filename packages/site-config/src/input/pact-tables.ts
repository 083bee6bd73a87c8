/**
 * Reads and writes the tables of a virtual cluster with the names that the command line of the Rust journal uses:
 *
 *     [vcluster.ml.sysctl]
 *     "vm.swappiness" = "10"
 *     [vcluster.ml.services.slurmd]
 *     state = "running"
 */
import { SERVICE_FIELDS } from './fields/kinds.ts';
import { isTable, misspells, type Table } from './fields/values.ts';

/** Returns the same configuration with our names for `deltaOfDocument`. Our names are accepted too. */
export function fromPactTables(document: unknown, warn: (text: string) => void): unknown {
  if (!isTable(document)) return document;
  const { files, kernel, services, sysctl, ...others } = document;
  return {
    ...others,
    ...(sysctl === undefined ? given('kernel', kernel) : { kernel: merged(kernel, sysctl) }),
    ...given('files', eachTable(files, renamed('content_hash', 'hash'))),
    ...given('services', isTable(services) ? withoutAgentFields(services, '', warn) : services),
  };
}

/** A service of PACT can have fields such as `restart` next to its state. The journal does not store them. */
function withoutAgentFields(services: Table, prefix: string, warn: (text: string) => void): Table {
  const kept = Object.entries(services).map(([name, fields]): [string, unknown] => {
    if (!isTable(fields)) return [name, fields];
    if (fields['state'] === undefined || isTable(fields['state']))
      return [name, withoutAgentFields(fields, `${prefix}${name}.`, warn)];
    const isIgnored = ([field, value]: [string, unknown]): boolean =>
      misspells(field, Object.keys(SERVICE_FIELDS)) === undefined && !(isTable(value) && 'state' in value);
    const ignored = Object.entries(fields)
      .filter(isIgnored)
      .map(([field]) => field);
    if (ignored.length > 0)
      warn(`services ${prefix}${name}: ignored ${ignored.join(', ')}: the journal stores only the state`);
    return [name, Object.fromEntries(Object.entries(fields).filter((entry) => !isIgnored(entry)))];
  });
  return Object.fromEntries(kept);
}

/** The reverse of `fromPactTables`, for a document from `documentOf`. */
export function toPactTables({ files, kernel, services, ...others }: Table): Table {
  return {
    ...given('sysctl', kernel),
    ...others,
    ...given('files', eachTable(files, renamed('hash', 'content_hash'))),
    ...given('services', isTable(services) ? mapped(services, (state) => ({ state })) : services),
  };
}

const given = (name: string, value: unknown): Table => (value === undefined ? {} : { [name]: value });

/** Both tables can have keys below `vm`, which TOML reads as a table. */
function merged(ours: unknown, theirs: unknown): unknown {
  if (!isTable(ours) || !isTable(theirs)) return theirs;
  const both = Object.entries(theirs).map(([key, value]): [string, unknown] => [
    key,
    merged(ours[key], value),
  ]);
  return { ...ours, ...Object.fromEntries(both) };
}

const mapped = (table: Table, change: (value: unknown) => unknown): Table =>
  Object.fromEntries(Object.entries(table).map(([key, value]) => [key, change(value)]));

const eachTable = (value: unknown, change: (table: Table) => Table): unknown =>
  isTable(value) ? mapped(value, (each) => (isTable(each) ? change(each) : each)) : value;

const renamed =
  (from: string, to: string) =>
  ({ [from]: value, ...others }: Table): Table => ({ ...given(to, value), ...others });
