import { parseArgs } from 'node:util';

type OptionValue = number | string | boolean;
type TypeOf<Value> = Value extends number ? number : Value extends boolean ? boolean : string;

/** A mistake on the command line. Its message lists the benchmark's options with their defaults. */
export class UsageError extends Error {
  constructor(problem: string, defaults: Readonly<Record<string, OptionValue>>) {
    const options = Object.entries(defaults).map(([name, value]) =>
      typeof value === 'boolean' ? `[--${name}]` : `[--${name} ${value === '' ? 'VALUE' : value}]`,
    );
    super(`${problem}\noptions: ${[...options, '[--json]'].join(' ')}`);
  }
}

/** Reads options such as `--rounds 5`. The keys of `defaults` are their names, and its values decide their types. */
export function readOptions<Defaults extends Readonly<Record<string, OptionValue>>>(
  args: readonly string[],
  defaults: Defaults,
): { readonly [Name in keyof Defaults]: TypeOf<Defaults[Name]> } {
  const options = Object.entries(defaults).map(([name, value]) => {
    return [name, { type: typeof value === 'boolean' ? 'boolean' : 'string' }] as const;
  });
  let values: Readonly<Record<string, OptionValue | undefined>>;
  try {
    ({ values } = parseArgs({ args: [...args], options: Object.fromEntries(options) }));
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(error.message, defaults) : error;
  }
  const read = Object.entries(defaults).map(([name, standard]) => {
    const value = values[name] ?? standard;
    if (typeof standard !== 'number') return [name, value];
    if (Number.isNaN(Number(value)))
      throw new UsageError(`--${name} ${String(value)}: pass a number`, defaults);
    return [name, Number(value)];
  });
  return Object.fromEntries(read) as { readonly [Name in keyof Defaults]: TypeOf<Defaults[Name]> };
}
