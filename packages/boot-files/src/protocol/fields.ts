/** The kinds of fields in the line of an item. */
import type { FieldCodec } from './lines.ts';

const NONE = '-';

export const text: FieldCodec<string> = { encode: (value) => value, decode: (given = '') => given };

/** Only for the last field: without a value, the line ends before it. */
export const optional: FieldCodec<string | undefined> = {
  encode: (value) => value,
  decode: (given) => given,
};

export const orNone: FieldCodec<string | undefined> = {
  encode: (value) => value ?? NONE,
  decode: (given) => (given === NONE ? undefined : given),
};

export const words: FieldCodec<readonly string[]> = {
  encode: (value) => value.join(' ') || NONE,
  decode: (given = NONE) => (given === NONE ? [] : given.split(' ')),
};

export const count: FieldCodec<number> = { encode: String, decode: Number };

export const mode: FieldCodec<number> = {
  encode: (value) => value.toString(8),
  decode: (given = '644') => Number.parseInt(given, 8),
};

export const modeOrEmpty: FieldCodec<number | undefined> = {
  encode: (value) => value?.toString(8) ?? '',
  decode: (given = '') => (given === '' ? undefined : Number.parseInt(given, 8)),
};

export const flag = (yes: string, no: string): FieldCodec<boolean> => ({
  encode: (value) => (value ? yes : no),
  decode: (given) => given === yes,
});

export const json = <Value>(): FieldCodec<Value> => ({
  encode: (value) => JSON.stringify(value),
  decode: (given = '') => JSON.parse(given) as Value,
});
