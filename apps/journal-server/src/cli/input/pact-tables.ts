/**
 * Reads and writes the tables of a virtual cluster with the names that the command line of the Rust journal uses:
 *
 *     [vcluster.ml.sysctl]
 *     "vm.swappiness" = "10"
 *     [vcluster.ml.services.slurmd]
 *     state = "running"
 */
import { isTable, type Table } from './fields/values.ts';

/** Returns the same configuration with our names for `deltaOfDocument`. Our names are accepted too. */
export function fromPactTables(document: unknown): unknown {
  if (!isTable(document)) return document;
  const { files, kernel, sysctl, ...others } = document;
  return {
    ...others,
    ...(sysctl === undefined ? given('kernel', kernel) : { kernel: merged(kernel, sysctl) }),
    ...given('files', eachTable(files, renamed('content_hash', 'hash'))),
  };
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
