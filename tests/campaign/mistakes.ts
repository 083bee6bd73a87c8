/** Makes the mistakes that people make, in the site and in a node's /etc. It knows nothing of how a node checks a change. */
import { pick, type Random } from '../chaos/random.ts';
import { COMPUTE_NODES, NODES, USED_NODES, type NodeName } from './nodes.ts';
import { declared, MACHINE, SITE_FILE, type Change, type ManualChange, type Site } from './site.ts';
import { SLURM_FILES } from './slurm-files.ts';

/** A file or folder in a node's /etc. */
export interface EtcPath {
  readonly node: NodeName;
  readonly path: string;
  readonly isFolder: boolean;
  /** Undefined unless it is a file that people edit, unlike a binary file or a key. */
  readonly text: string | undefined;
  /** A login, sudo, a job or the start of their daemons reads it. */
  readonly isUsed: boolean;
}

const MODES = ['0600', '0400', '0640', '0644', '0666', '0700', '0755', '0777', '0064'];
const OWNERS = ['daemon:daemon', 'alice:alice', 'root:alice', 'slurm:slurm', 'root:root'];
const DAEMONS = ['ssh', 'munge', 'slurmd', 'slurmctld', 'cron'];
/** A file with more settings is edited more often, up to this number. */
const WEIGHT_MAX = 8;
const SOURCE_WEIGHT_MAX = 24;
/** Other files rarely do harm that the judge can see. */
const USED_WEIGHT = 6;

const NODES_OF_TABLE: Readonly<Record<string, readonly NodeName[]>> = {
  '[global.files]': NODES,
  '[vclusters.compute.files]': COMPUTE_NODES,
  '[groups.controller.files]': ['ctl1'],
  '[vclusters.service.files]': ['ctl1', 'login1'],
};

const isSetting = (line: string): boolean => /^\s*[^\s#]/u.test(line);
const settingsOf = (text = ''): number => text.split('\n').filter(isSetting).length;

function weighted<Item>(random: Random, items: readonly Item[], weightOf: (item: Item) => number): Item {
  return pick(
    random,
    items.flatMap((item) => Array<Item>(weightOf(item)).fill(item)),
  );
}

/** Replaces, drops or doubles one letter or digit. Each word after the first `spared` characters has the same chance. */
function mistype(random: Random, line: string, spared = 0): string {
  const words = [...line.matchAll(/[a-z\d]+/giu)].filter(({ index }) => index >= spared);
  if (words.length === 0) return '';
  const word = pick(random, words);
  const at = word.index + Math.floor(random() * word[0].length);
  const old = line.charAt(at);
  const others = (/\d/u.test(old) ? '0123456789' : 'abcdefghijklmnopqrstuvwxyz').replace(old, '');
  const other = others.charAt(random() * others.length);
  return line.slice(0, at) + pick(random, [other, other, '', old + old]) + line.slice(at + 1);
}

/** Changes one line that is no comment. Returns the new text, the difference, and the old and the new line. */
function slip(
  random: Random,
  text: string,
  change: (line: string) => string,
  weightOf: (line: string) => number = () => 1,
): readonly [string, string, string, string] {
  const lines = text.split('\n');
  const [at, old] = weighted(random, [...lines.entries()], ([, line]) =>
    isSetting(line) ? weightOf(line) : 0,
  );
  const line = change(old);
  lines.splice(at, 1, ...(line === '' ? [] : [line]));
  return [lines.join('\n'), line === '' ? `lost: ${old}` : `${old} -> ${line}`, old, line];
}

/** Returns the weight of a line of the site file. */
const weightIn = (etc: readonly EtcPath[], line: string): number =>
  etc.some(({ path, isUsed }) => isUsed && line.startsWith(`"${path}"`)) ? USED_WEIGHT : 1;

const wrongLine = (random: Random, line: string): string => (random() < 0.3 ? '' : mistype(random, line));

const wrongAccess = (random: Random): readonly [string, string] =>
  random() < 0.5 ? ['mode', pick(random, MODES)] : ['owner', pick(random, OWNERS)];

const accessCommand = (field: string, value: string): string =>
  `${field === 'mode' ? 'chmod' : 'chown'} ${value}`;

/** Returns where a line of the site file puts its file, or undefined if that is not obvious. */
function targetOf(site: Site, declaration: string): Omit<ManualChange, 'action'> | undefined {
  const above = site[SITE_FILE]?.split(declaration)[0] ?? '';
  const nodes = NODES_OF_TABLE[above.match(/^\[.*\]$/gmu)?.at(-1) ?? ''];
  const path = /^"(\/[^"]*)"/u.exec(declaration)?.[1];
  const restart = /re(?:start|load) = (\[.*?\]|".*?")/u.exec(declaration)?.[1]?.match(/[\w-]+/gu) ?? [];
  return nodes === undefined || path === undefined ? undefined : { nodes, path, restart };
}

/** Returns how a changed line of a template changes its rendering, or undefined if only the journal can tell. */
function renderedSlip(rendered: string, old: string, line: string): ManualChange['action'] | undefined {
  const [before = [], after = []] = [old, line].map((each) => `\n${each}\n`.split(/(\{[{%].*?[%}]\})/u));
  const at = before.findIndex((part, index) => part !== after[index]);
  const [from = '', to = ''] = [before[at], after[at]];
  if (before.length !== after.length || `\n${rendered}`.split(from).length !== 2) return undefined;
  return (text) => `\n${text}`.replace(from, () => to).slice(1);
}

function inSiteFile(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const [own = '', machine = ''] = (site[SITE_FILE] ?? '').split(MACHINE);
  const [field, value] = wrongAccess(random);
  const setAccess = (line: string): string =>
    line.replace(new RegExp(`, ${field} = "[^"]*"`, 'u'), '').replace(/ \}$/u, `, ${field} = "${value}" }`);
  // To drop the name of an account or a service is the way to remove it, so only their values get mistakes.
  const nameOf = (line: string): string | undefined => /^\w+ = (?=\{|"(?:en|dis)abled")/u.exec(line)?.[0];
  const mistake = (line: string): string =>
    nameOf(line) === undefined ? wrongLine(random, line) : mistype(random, line, nameOf(line)?.length);
  const isAccess = random() < 0.5;
  const [text, title, old] = isAccess
    ? slip(random, own, setAccess, (line) => (line.startsWith('"/') ? weightIn(etc, line) : 0))
    : slip(random, own, mistake, (line) => weightIn(etc, line));
  const target = isAccess && !old.includes('link =') ? targetOf(site, old) : undefined;
  return {
    byHand: target && { ...target, action: accessCommand(field, value) },
    title: `${SITE_FILE}: ${title}`,
    site: { ...site, [SITE_FILE]: text + MACHINE + machine },
  };
}

function inSourceFile(
  random: Random,
  site: Site,
  etc: readonly EtcPath[],
  paths = Object.keys(site),
): Change {
  const files = Object.entries(site).filter(([path]) => path.startsWith('files/') && paths.includes(path));
  const lines = site[SITE_FILE]?.split('\n') ?? [];
  const declarationOf = (path: string): string => lines.findLast((line) => line.includes(`"${path}"`)) ?? '';
  const [file, source] = weighted(
    random,
    files,
    ([path, text]) => Math.min(settingsOf(text), SOURCE_WEIGHT_MAX) * weightIn(etc, declarationOf(path)),
  );
  const [text, title, old, line] = slip(random, source, (each) => wrongLine(random, each));
  const target = targetOf(site, declarationOf(file));
  const rendered = etc.find(({ path }) => path === target?.path)?.text ?? '';
  const action = file.endsWith('.liquid') ? renderedSlip(rendered, old, line) : (): string => text;
  const byHand = target && action !== undefined ? { ...target, action } : undefined;
  return { title: `${file}: ${title}`, site: { ...site, [file]: text }, byHand };
}

function inEtc(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const isRare = random() < 0.05;
  const node = pick(random, ['cpu001', 'login1', ...USED_NODES] as const);
  const paths = etc.filter(
    (each) => each.node === node && (each.isUsed || isRare) && !site[SITE_FILE]?.includes(`"${each.path}"`),
  );
  const { path, isFolder, text } = weighted(random, paths, (each) =>
    Math.min(1 + settingsOf(each.text), WEIGHT_MAX),
  );
  // A careful administrator restarts the daemon whose name is in the path.
  const restart = DAEMONS.filter((name) => path.includes(`/${name}`));
  const change = (
    title: string,
    action: ManualChange['action'],
    fields: object,
    files: Site = {},
  ): Change => ({
    byHand: { nodes: [node], path, action, restart },
    title: `${node}:${path}: ${title}`,
    site: declared(
      { ...site, ...files },
      'files',
      path,
      {
        ...fields,
        ...(restart.length > 0 && { restart }),
      },
      node,
    ),
  });
  const kind = pick(random, ['access', 'missing', ...(settingsOf(text) > 0 ? ['line', 'line', 'line'] : [])]);
  if (kind === 'access' || isFolder) {
    const [field, value] = wrongAccess(random);
    return change(`${field} ${value}`, accessCommand(field, value), {
      [field]: value,
    });
  }
  if (kind === 'missing') return change('missing', 'rm', { absent: true });
  const [content, title] = slip(random, text ?? '', (line) => wrongLine(random, line));
  return change(title, () => content, { source: 'files/edited' }, { 'files/edited': content });
}

/** Each of Slurm's files has the same chance, so that its short scripts get their share. */
const inSlurmFile = (random: Random, site: Site, etc: readonly EtcPath[]): Change =>
  inSourceFile(random, site, etc, [pick(random, SLURM_FILES)]);

export function drawMistake(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const places = [
    inSiteFile,
    inSourceFile,
    inSourceFile,
    inSlurmFile,
    inSlurmFile,
    inEtc,
    inEtc,
    inEtc,
    inEtc,
  ];
  return pick(random, places)(random, site, etc);
}
