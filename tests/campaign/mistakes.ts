/** Makes the mistakes that people make, in the site and in the node's /etc. It knows nothing of how a node checks a change. */
import { pick, type Random } from '../chaos/random.ts';
import { quoted } from '../../scripts/lib/workspace.mjs';
import { declared, MACHINE, SITE_FILE, type Change, type Site } from './site.ts';

/** A file or folder in the node's /etc. */
export interface EtcPath {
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
/** Other files rarely do harm that the judge can see. */
const USED_WEIGHT = 6;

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

/** Changes one line that is no comment. Returns the new text, and the difference. */
function slip(
  random: Random,
  text: string,
  change: (line: string) => string,
  weightOf: (line: string) => number = () => 1,
): readonly [string, string] {
  const lines = text.split('\n');
  const [at, old] = weighted(random, [...lines.entries()], ([, line]) =>
    isSetting(line) ? weightOf(line) : 0,
  );
  const line = change(old);
  lines.splice(at, 1, ...(line === '' ? [] : [line]));
  return [lines.join('\n'), line === '' ? `lost: ${old}` : `${old} -> ${line}`];
}

/** Returns the weight of a line of the site file. */
const weightIn = (etc: readonly EtcPath[], line: string): number =>
  etc.some(({ path, isUsed }) => isUsed && line.startsWith(`"${path}"`)) ? USED_WEIGHT : 1;

const wrongLine = (random: Random, line: string): string => (random() < 0.3 ? '' : mistype(random, line));

const wrongAccess = (random: Random): readonly [string, string] =>
  random() < 0.5 ? ['mode', pick(random, MODES)] : ['owner', pick(random, OWNERS)];

function inSiteFile(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const [own = '', machine = ''] = (site[SITE_FILE] ?? '').split(MACHINE);
  const [field, value] = wrongAccess(random);
  const setAccess = (line: string): string =>
    line.replace(new RegExp(`, ${field} = "[^"]*"`, 'u'), '').replace(/ \}$/u, `, ${field} = "${value}" }`);
  // To drop the name of an account or a service is the way to remove it, so only their values get mistakes.
  const nameOf = (line: string): string | undefined => /^\w+ = (?=\{|"(?:en|dis)abled")/u.exec(line)?.[0];
  const mistake = (line: string): string =>
    nameOf(line) === undefined ? wrongLine(random, line) : mistype(random, line, nameOf(line)?.length);
  const [text, title] =
    random() < 0.3
      ? slip(random, own, setAccess, (line) => (line.startsWith('"/') ? weightIn(etc, line) : 0))
      : slip(random, own, mistake, (line) => weightIn(etc, line));
  return { title: `${SITE_FILE}: ${title}`, site: { ...site, [SITE_FILE]: text + MACHINE + machine } };
}

function inSourceFile(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const files = Object.entries(site).filter(([path]) => path.startsWith('files/'));
  const lines = site[SITE_FILE]?.split('\n') ?? [];
  const [file, old] = weighted(random, files, ([path, text]) => {
    const declaration = lines.find((line) => line.includes(`"${path}"`)) ?? '';
    return Math.min(settingsOf(text), WEIGHT_MAX) * weightIn(etc, declaration);
  });
  const [text, title] = slip(random, old, (line) => wrongLine(random, line));
  return { title: `${file}: ${title}`, site: { ...site, [file]: text } };
}

function inEtc(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  const isRare = random() < 0.05;
  const paths = etc.filter(
    ({ path, isUsed }) => (isUsed || isRare) && !site[SITE_FILE]?.includes(`"${path}"`),
  );
  const { path, isFolder, text } = weighted(random, paths, (each) =>
    Math.min(1 + settingsOf(each.text), WEIGHT_MAX),
  );
  // A careful administrator restarts the daemon whose name is in the path.
  const restart = DAEMONS.filter((name) => path.includes(`/${name}`));
  const change = (title: string, script: string, fields: object, files: Site = {}): Change => ({
    byHand: { path, script: `${script} ${quoted(path)}`, restart },
    title: `${path}: ${title}`,
    site: declared({ ...site, ...files }, 'files', path, {
      ...fields,
      ...(restart.length > 0 && { restart }),
    }),
  });
  const kind = pick(random, ['access', 'missing', ...(settingsOf(text) > 0 ? ['line', 'line', 'line'] : [])]);
  if (kind === 'access' || isFolder) {
    const [field, value] = wrongAccess(random);
    return change(`${field} ${value}`, `${field === 'mode' ? 'chmod' : 'chown'} ${value}`, {
      [field]: value,
    });
  }
  if (kind === 'missing') return change('missing', 'rm', { absent: true });
  const [content, title] = slip(random, text ?? '', (line) => wrongLine(random, line));
  const write = `echo ${Buffer.from(content, 'latin1').toString('base64')} | base64 -d >`;
  return change(title, write, { source: 'files/edited' }, { 'files/edited': content });
}

export function drawMistake(random: Random, site: Site, etc: readonly EtcPath[]): Change {
  return pick(random, [inSiteFile, inSourceFile, inEtc, inEtc, inEtc, inEtc])(random, site, etc);
}
