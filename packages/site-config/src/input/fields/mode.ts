/**
 * Parses file modes. A text is always octal. A bare number has two readings: people write the digits of chmod (644),
 * and programs write the value of the bits (420).
 */
import { SiteConfigError } from '../../errors.ts';
import { refuse, spellingOf, Unquoted, type ValueParser } from './values.ts';

const EXPECTED = 'an octal mode such as "0644"';

/** Only 511 is one of these modes in both readings. */
const COMMON_MODES: ReadonlySet<number | undefined> = new Set([
  0o400, 0o440, 0o444, 0o500, 0o511, 0o550, 0o555, 0o600, 0o604, 0o640, 0o644, 0o660, 0o664, 0o666, 0o700,
  0o710, 0o711, 0o740, 0o744, 0o750, 0o751, 0o754, 0o755, 0o770, 0o774, 0o775, 0o777, 0o1777, 0o2750, 0o2755,
  0o2775, 0o4711, 0o4750, 0o4755,
]);

export const formatMode = (bits: number): string => bits.toString(8).padStart(4, '0');

function octal(text: string): number | undefined {
  const digits = /^(?:0o)?0*([0-7]{1,4})$/iu.exec(text.trim())?.[1];
  return digits === undefined ? undefined : Number.parseInt(digits, 8);
}

/** Returns the value of a whole number without quotes and without a leading zero. */
function bareNumber(value: unknown): number | undefined {
  const spelling = typeof value === 'string' ? '' : (spellingOf(value) ?? '');
  return /^[1-9]\d*$/u.test(spelling) ? Number(spelling) : undefined;
}

/** Returns true if the owner has every permission of the group and of others. */
const favorsOwner = (bits: number): boolean => (((bits >> 3) | bits) & ~(bits >> 6) & 0o7) === 0;

/** Rates how likely it is that a file should have this mode: 2 is common, 1 is sensible, and 0 is odd. */
function likelihood(bits: number | undefined): number {
  if (COMMON_MODES.has(bits)) return 2;
  if (bits === undefined || bits > 0o7777 || !favorsOwner(bits)) return 0;
  const isOdd = (bits & 0o400) === 0 || (bits & 0o1002) !== 0 || (bits & 0o060) === 0o020;
  return isOdd ? 0 : 1;
}

/** Returns the more likely reading of a bare number, or undefined if neither is. */
function readingOf(number: number): 'digits' | 'bits' | undefined {
  const digits = octal(String(number));
  const [asDigits, asBits] = [likelihood(digits), likelihood(number)];
  if (asBits > 0 && asBits >= asDigits) return asBits > asDigits ? 'bits' : undefined;
  return digits !== undefined && favorsOwner(digits) ? 'digits' : undefined;
}

/** Returns true for bits such as 0o1363, whose decimal number (755) has the digits of a more likely mode. */
export const looksLikeDigits = (bits: number): boolean => bits > 0 && readingOf(bits) === 'digits';

/** Returns the mode that was probably meant by odd bits, such as 0755 for 0o1363, and 0644 for 0o420. */
export function meantMode(bits: number): number | undefined {
  if (looksLikeDigits(bits)) return octal(String(bits));
  const decimal = Number(bits.toString(8));
  return likelihood(bits) === 0 && COMMON_MODES.has(decimal) ? decimal : undefined;
}

function refuseAmbiguous(number: number, where: string): never {
  const digits = `"${String(number).padStart(4, '0')}"`;
  const choices = number > 0o7777 ? digits : `${digits} or "${formatMode(number)}"`;
  throw new SiteConfigError(
    'invalidInput',
    `${where}: the number ${String(number)} is ambiguous: write the octal mode in quotes, ${choices}`,
  );
}

/** Parses the mode in a table or an option. */
export const mode: ValueParser<number> = (value, where) => {
  const digits = octal(spellingOf(value) ?? '');
  const number = bareNumber(value);
  if (number === undefined) return digits ?? refuse(value, where, EXPECTED);
  const reading = readingOf(number);
  // A program that writes JSON or TOML turns 0o644 into 420. In YAML, 420 could also be the text "420".
  if (reading === 'bits' && (digits === undefined || !(value instanceof Unquoted))) return number;
  if (digits === undefined) return refuse(value, where, EXPECTED);
  return reading === 'digits' ? digits : refuseAmbiguous(number, where);
};

/** Parses the mode in a state delta that the journal or `capture` wrote. A number is the value of the bits. */
export const recordedMode: ValueParser<number> = (value, where) => {
  // "420" can be a number that a tool has turned into text.
  if (typeof value === 'string' && /^[1-7][0-7]*$/u.test(value) && COMMON_MODES.has(Number(value)))
    refuseAmbiguous(Number(value), where);
  const bits = bareNumber(value) ?? mode(value, where);
  return bits <= 0o7777 ? bits : refuse(value, where, EXPECTED);
};

/** Like `recordedMode`, for other state deltas. Refuses numbers such as 755. */
export const deltaMode: ValueParser<number> = (value, where) => {
  const number = bareNumber(value);
  return number !== undefined && looksLikeDigits(number)
    ? refuseAmbiguous(number, where)
    : recordedMode(value, where);
};
