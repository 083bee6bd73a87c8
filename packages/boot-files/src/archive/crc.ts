/** Computes the CRC-32 of joined data without reading it again. This is zlib's `crc32_combine`, which Node does not export. */

const POLYNOMIAL = 0xed_b8_83_20;
/** The highest bit is the coefficient of x^0. */
const [ONE, X_TO_THE_8] = [0x80_00_00_00, 0x00_80_00_00];

function multiply(a: number, b: number): number {
  let product = 0;
  for (let [rest, term] = [a | 0, b | 0]; rest !== 0; rest <<= 1) {
    if (rest < 0) product ^= term;
    term = (term >>> 1) ^ (-(term & 1) & POLYNOMIAL);
  }
  return product;
}

/** Returns x^(8 * sizeBytes) modulo the polynomial. */
export function crcFactor(sizeBytes: number): number {
  let factor = ONE;
  for (let [rest, power] = [sizeBytes, X_TO_THE_8]; rest > 0; rest >>>= 1) {
    if ((rest & 1) === 1) factor = multiply(factor, power);
    power = multiply(power, power);
  }
  return factor;
}

/** `factor`: the `crcFactor` for the size of the second data. */
export const crcOfBoth = (first: number, second: number, factor: number): number =>
  (multiply(factor, first) ^ second) >>> 0;
