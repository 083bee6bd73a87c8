/** Places the blocks of the map, and finds what is at a point. All lengths are CSS pixels. */
import type { FleetBlock, NameRun } from '../answers.ts';

export const LABEL_HEIGHT = 20;
const GAP = 14;
const LABEL_WIDTH = 72;

export interface PlacedBlock {
  readonly block: FleetBlock;
  readonly x: number;
  readonly y: number;
  readonly columns: number;
  readonly height: number;
}

export interface MapLayout {
  /** The distance between two nodes. */
  readonly pitch: number;
  readonly height: number;
  readonly placed: readonly PlacedBlock[];
}

/** Shapes stay distinct down to 8 pixels. A larger fleet scrolls. */
const pitchFor = (nodes: number): number =>
  nodes <= 200 ? 20 : nodes <= 1_200 ? 16 : nodes <= 4_000 ? 11 : 8;

export function layOut(blocks: readonly FleetBlock[], width: number): MapLayout {
  const pitch = pitchFor(blocks.reduce((sum, { conditions }) => sum + conditions.length, 0));
  const placed: PlacedBlock[] = [];
  let [x, y, rowHeight] = [0, 0, 0];
  for (const block of blocks) {
    const nodes = block.conditions.length;
    const wanted = Math.max(Math.ceil(LABEL_WIDTH / pitch), Math.ceil(nodes / (nodes > 64 ? 5 : 4)));
    const columns = Math.max(1, Math.min(wanted, Math.floor(width / pitch)));
    if (x > 0 && x + columns * pitch > width) [x, y, rowHeight] = [0, y + rowHeight + GAP / 2, 0];
    const height = LABEL_HEIGHT + Math.ceil(nodes / columns) * pitch;
    placed.push({ block, x, y, columns, height });
    x += columns * pitch + GAP;
    rowHeight = Math.max(rowHeight, height);
  }
  return { pitch, height: y + rowHeight, placed };
}

export interface Hit {
  readonly block: FleetBlock;
  /** The position of the node in its block. Undefined on the label. */
  readonly at: number | undefined;
}

export function hitAt({ pitch, placed }: MapLayout, x: number, y: number): Hit | undefined {
  const found = placed.find(
    (each) => x >= each.x && x < each.x + each.columns * pitch && y >= each.y && y < each.y + each.height,
  );
  if (found === undefined) return undefined;
  const { block, columns } = found;
  const row = Math.floor((y - found.y - LABEL_HEIGHT) / pitch);
  if (row < 0) return { block, at: undefined };
  const at = row * columns + Math.floor((x - found.x) / pitch);
  return at < block.conditions.length ? { block, at } : undefined;
}

const nameIn = ([before, digits, after]: NameRun, at: number): string =>
  digits === '' ? before : before + String(Number(digits) + at).padStart(digits.length, '0') + after;

export function nameAt({ names }: FleetBlock, at: number): string {
  let rest = at;
  for (const run of names) {
    if (rest < run[3]) return nameIn(run, rest);
    rest -= run[3];
  }
  return '';
}

export const namesOf = ({ names }: FleetBlock): readonly string[] =>
  names.flatMap((run) => Array.from({ length: run[3] }, (_, at) => nameIn(run, at)));

export const labelOf = ({ name }: FleetBlock): string => (name === '' ? 'unassigned' : name);
