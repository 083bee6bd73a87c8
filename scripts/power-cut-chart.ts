/** Draws docs/pictures/power-cut.svg from power-cut.json next to it, which is the last line of `pnpm bench power-cut --json`. */
import { readFileSync, writeFileSync } from 'node:fs';

type Rates = Readonly<Record<string, { readonly boots_per_s: number; readonly rates: readonly number[] }>>;

const ROWS = [
  ['cold', 'pact-node, from a member that starts'],
  ['sequence', 'pact-node, from a running member'],
  ['archive', 'one archive'],
  ['grpc', 'one call of the Rust agent'],
] as const;
const [LEFT, BARS_WIDTH, TOP, ROW_HEIGHT, BAR_HEIGHT] = [270, 380, 44, 54, 18];

const file = (ending: string): URL => new URL(`../docs/pictures/power-cut.${ending}`, import.meta.url);
const { ours, peer } = JSON.parse(readFileSync(file('json'), 'utf8')) as Record<'ours' | 'peer', Rates>;
const servers = [
  { name: 'pact-journal', figures: ours, color: '#2a9d8f' },
  { name: 'nginx', figures: peer, color: '#b8bec4' },
];
const highest = Math.max(
  ...ROWS.flatMap(([row]) => servers.flatMap(({ figures }) => figures[row]?.rates ?? [])),
);
const xOf = (rate: number): number => LEFT + Math.round((BARS_WIDTH * rate) / highest);

function element(name: string, attributes: Readonly<Record<string, string | number>>, content = ''): string {
  const texts = Object.entries(attributes).map(([key, value]) => `${key}="${String(value)}"`);
  return `<${name} ${texts.join(' ')}>${content}</${name}>\n`;
}

const rows = ROWS.flatMap(([row, label], at) => [
  element('text', { x: LEFT - 10, y: TOP + at * ROW_HEIGHT + 23, 'text-anchor': 'end' }, label),
  ...servers.flatMap(({ name, figures, color }, place) => {
    if (figures[row] === undefined) throw new Error(`the report lacks the measurement ${row}`);
    const { boots_per_s: rate, rates } = figures[row];
    const y = TOP + at * ROW_HEIGHT + place * (BAR_HEIGHT + 2);
    const [x1, x2, middle] = [xOf(Math.min(...rates)), xOf(Math.max(...rates)), y + BAR_HEIGHT / 2];
    return [
      element('rect', { x: LEFT, y, width: xOf(rate) - LEFT, height: BAR_HEIGHT, fill: color }),
      element('line', { x1, x2, y1: middle, y2: middle, stroke: 'black' }),
      element('text', { x: x2 + 6, y: middle + 4 }, `${Math.round(rate).toLocaleString('en')} ${name}`),
    ];
  }),
]);
const size = { width: LEFT + BARS_WIDTH + 110, height: TOP + ROWS.length * ROW_HEIGHT };
const title = element(
  'text',
  { x: 12, y: 24, 'font-weight': 'bold' },
  'Boots per second on two cores: median and range',
);
const style = { xmlns: 'http://www.w3.org/2000/svg', 'font-family': 'sans-serif', 'font-size': 13 };
writeFileSync(
  file('svg'),
  element(
    'svg',
    { ...style, ...size },
    [element('rect', { ...size, fill: 'white' }), title, ...rows].join(''),
  ),
);
