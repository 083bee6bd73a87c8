/** The sizes of waves, written as `1,10%,100%`. */
import { refuse } from './fields.ts';

const WAVES_MAX = 20;

/** Returns the text without spaces. @throws JournalStateError `malformed` */
export function parseWaves(json: unknown, path: string): string {
  const waves = typeof json === 'string' ? json.split(',').map((wave) => wave.trim()) : [''];
  const grows = (kind: readonly string[]): boolean =>
    kind.every((wave, at) => parseInt(wave, 10) > parseInt(kind[at - 1] ?? '0', 10));
  const isRight =
    waves.length <= WAVES_MAX &&
    waves.every((wave) => /^(?:[1-9]\d{0,5}|[1-9]\d?%|100%)$/u.test(wave)) &&
    !waves.slice(0, -1).includes('100%') &&
    grows(waves.filter((wave) => wave.endsWith('%'))) &&
    grows(waves.filter((wave) => !wave.endsWith('%')));
  return isRight
    ? waves.join()
    : refuse(path, `up to ${String(WAVES_MAX)} growing numbers of nodes or shares, such as 1,10%,100%`, json);
}

/** Returns how many of `total` nodes have the change after each wave. The numbers grow, and the last one is `total`. */
export function waveSizes(waves: string, total: number): readonly number[] {
  const sizes: number[] = [];
  for (const wave of [...waves.split(','), '100%']) {
    const number = parseInt(wave, 10);
    const size = Math.min(total, wave.endsWith('%') ? Math.ceil((number * total) / 100) : number);
    if (size > (sizes.at(-1) ?? 0)) sizes.push(size);
  }
  return sizes;
}

/** Parses a number of nodes or a share of them, such as `16` or `5%`. @throws JournalStateError `malformed` */
export function parseNodeLimit(json: unknown, path: string, least: number): string {
  const limit = typeof json === 'number' || typeof json === 'string' ? String(json) : '';
  return /^(?:0|[1-9]\d{0,3}|10000|[1-9]?\d%|100%)$/u.test(limit) && parseInt(limit, 10) >= least
    ? limit
    : refuse(path, `a number of nodes from ${String(least)} to 10000, or a share such as 5%`, json);
}
