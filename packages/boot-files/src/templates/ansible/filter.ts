/** The form of a filter. The converter checks calls against the same tables that the members run. */

export interface FilterCaller {
  readonly charge: (steps: number) => void;
  /** Runs another filter, and returns its result or its failure. */
  readonly call: (name: string, values: readonly unknown[]) => unknown;
}

export interface Filter {
  /** The parameters after the input, with their defaults. Undefined if the filter takes any number of arguments. */
  readonly parameters: Readonly<Record<string, unknown>> | undefined;
  readonly run: (values: readonly unknown[], caller: FilterCaller) => unknown;
}

export type Filters = Readonly<Record<string, Filter>>;

/** The default of a parameter that has none. */
export const REQUIRED = undefined;

export const filter = (parameters: Filter['parameters'], run: Filter['run']): Filter => ({ parameters, run });
export const variadic = (run: Filter['run']): Filter => filter(undefined, run);
export const unary = (run: (value: unknown) => unknown): Filter => filter({}, ([value]) => run(value));
export const binary = (run: (value: unknown, other: unknown) => unknown): Filter =>
  filter({ other: REQUIRED }, ([value, other]) => run(value, other));
