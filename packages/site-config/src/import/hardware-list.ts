/** Reads lists of nodes with their MAC addresses and serial numbers, as editors and spreadsheets save them. */
import { parse } from 'csv-parse/sync';
import type { HardwareIdentity } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { refuse } from '../input/fields/values.ts';
import { withUnixLines, type InputContext, type InputText } from '../input/input.ts';

export interface ListedNode extends HardwareIdentity {
  readonly node_id: string;
}

interface Row {
  readonly cells: readonly string[];
  readonly line: number;
  /** Only spaces separate its cells. */
  readonly isSpaced: boolean;
}

const COLUMNS = [
  /^(?:(?:node|host) ?(?:name|id)?|name|server|machine)$/u,
  /^(?:(?:\w+ )?mac(?: ?addr(?:ess)?)?|hwaddr|hardware address)$/u,
  /^(?:(?:bmc |board )?serial(?: ?(?:number|no|nr))?|s ?n|service ?tag)$/u,
] as const;

/** With colons, with hyphens, as switches print it, or without separators. */
const MAC = /^(?:[\da-f]{2}(?:[:-][\da-f]{2}){5,}|[\da-f]{4}(?:\.[\da-f]{4}){2}|[\da-f]{12})$/iu;

/** Returns the nodes of rows with NODE MAC [SERIAL]. A header can give another order. Errors name the line. */
export function readHardwareList(
  input: InputText,
  { out }: Pick<InputContext, 'out'>,
): readonly ListedNode[] {
  const where = ({ line }: Pick<Row, 'line'>): string => `${input.name}, line ${String(line)}`;
  const rows = withUnixLines(input)
    .text.split('\n')
    .map((text, at) => rowOf(text.trimEnd(), at + 1, where({ line: at + 1 })))
    .filter(({ cells }) => cells.some((cell) => cell !== '') && cells[0] !== 'sep=');
  const first = rows.findIndex(({ cells }) => cells.some((cell) => MAC.test(cell)));
  const header = rows.slice(0, first < 0 ? undefined : first).findLast(isHeader);
  const columns = header === undefined ? [0, 1, 2] : columnsOf(header, where(header));
  const titles = header === undefined ? [] : titlesOf(header);
  const others = titles.filter((cell, at) => cell !== '' && !columns.includes(at));
  if (others.length > 0) out.warn(`${input.name}: these columns are not used: ${others.join(', ')}`);
  if (rows.at(-1) === header) out.warn(`${input.name}: contains no nodes`);
  const width = titles.length || 3;
  const lines = new Map<string, number>();
  return rows
    .filter(({ line, cells }) => line > (header?.line ?? 0) && cells.join() !== header?.cells.join())
    .map((row) => {
      const node = nodeOf(row, columns, width, where(row));
      for (const value of [
        `the node ${node.node_id}`,
        `the MAC address ${node.mac_address.toLowerCase().replaceAll('-', ':')}`,
      ]) {
        const other = lines.get(value);
        if (other !== undefined)
          throw invalid(where(row), `${value} is in line ${String(other)} too: remove one`);
        lines.set(value, row.line);
      }
      return node;
    });
}

function rowOf(text: string, line: number, where: string): Row {
  const bare = text.replaceAll(/"[^"]*"/gu, '').replace(/#.*/u, '');
  const delimiter = [';', ',', '\t'].find((each) => bare.includes(each));
  const cells = delimiter === undefined ? [] : cellsOf(text, [delimiter], where);
  // People align columns with several tabs, and mix separators.
  const isMixed = cells.some(
    (cell) => /[\s,;]/u.test(cell) && cell.split(/[\s,;]/u).some((word) => MAC.test(word)),
  );
  const isAligned = delimiter === '\t' && /^[^\t]+\t\t+[\da-f]{2}[:-]|:[\da-f]{2}\t\t+[^\t]+$/iu.test(bare);
  if (delimiter !== undefined && !isMixed && !isAligned) return { cells, line, isSpaced: false };
  const words = cellsOf(text.replaceAll(/\s/gu, ' '), [' ', ',', ';'], where, false);
  return { cells: words.filter((word) => word !== ''), line, isSpaced: true };
}

function cellsOf(text: string, delimiter: string[], where: string, trim = true): readonly string[] {
  try {
    const [cells = []] = parse(text, { delimiter, comment: '#', relax_quotes: true, trim });
    return cells.map((cell) => cell.replaceAll(/^[\s\u200b]+|[\s\u200b]+$/gu, ''));
  } catch {
    throw invalid(where, 'a cell in quotes must end with a quote, on the same line');
  }
}

const titleOf = (cell: string): string =>
  cell
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/gu, ' ')
    .trim();

const isHeader = ({ cells }: Row): boolean => cells.some((cell) => COLUMNS[1].test(titleOf(cell)));

/** In a row of words, a title such as `MAC address` has two. */
const titlesOf = ({ cells, isSpaced }: Row): readonly string[] =>
  isSpaced
    ? cells
        .join('\n')
        .replaceAll(/(?<=node|host|mac|serial)\n(?=(?:name|address|number)$)/gimu, ' ')
        .split('\n')
    : cells;

/** Returns the positions of the name, the MAC address and the serial number, or -1. */
function columnsOf(header: Row, where: string): readonly number[] {
  const titles = titlesOf(header).map(titleOf);
  return COLUMNS.map((pattern, column) => {
    const [found, other] = titles.flatMap((title, at) => (pattern.test(title) ? [at] : []));
    if (other !== undefined)
      throw invalid(
        where,
        `the columns "${String(titles[found ?? 0])}" and "${String(titles[other])}" could both be meant: rename one`,
      );
    if (found === undefined && column === 0) throw invalid(where, 'the header has no column "name"');
    return found ?? -1;
  });
}

function nodeOf(
  { cells, isSpaced }: Row,
  columns: readonly number[],
  width: number,
  where: string,
): ListedNode {
  const [node_id = '', mac = '', serial = ''] = columns.map((at, column) =>
    isSpaced && column === 2 && at === width - 1 ? cells.slice(at).join(' ') : cells[at],
  );
  if (node_id === '' || MAC.test(node_id))
    throw invalid(where, 'the name of the node is missing: write NODE MAC [SERIAL]');
  if (!MAC.test(mac)) refuse(mac, where, 'NODE MAC [SERIAL], with a MAC address such as 02:00:00:00:00:01');
  if (!isSpaced && cells.slice(width).some((cell) => cell !== ''))
    throw invalid(
      where,
      `has more than ${String(width)} columns: write NODE MAC [SERIAL], or name them in a header`,
    );
  if (/^\d[.,]\d+E\+\d+$/u.test(serial))
    throw invalid(
      where,
      `a spreadsheet has rounded the serial number to ${serial}: format its column as text`,
    );
  const mac_address = /[:-]/u.test(mac) ? mac : mac.replaceAll('.', '').replaceAll(/..(?!$)/gu, '$&:');
  return { node_id, mac_address, bmc_serial: serial };
}

const invalid = (where: string, reason: string): SiteConfigError =>
  new SiteConfigError('invalidInput', `${where}: ${reason}`);
