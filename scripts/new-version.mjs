/**
 * `node scripts/new-version.mjs`: raises the version of all packages, and moves the texts in `.changeset/` to CHANGELOG.md.
 * The packages that a changeset names decide whether it is listed for operators, library users or both.
 * Each paragraph becomes one item. If it begins with `Incompatible:`, it goes under the first heading for those readers.
 * Upgrade notes belong in docs/operations/upgrade-notes.md, so a paragraph that begins with `Upgrade:` is refused.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fail, root, runOrExit } from './lib/workspace.mjs';

const HEADINGS = {
  major: 'Incompatible changes',
  minor: 'New and changed',
  patch: 'Fixed',
};
const PROGRAMS = new Set(['journal-server', 'journal-cli', 'pact-node']);
const AUDIENCES = {
  operators: 'For operators',
  both: 'For operators and library users',
  libraries: 'For library users',
};
const read = (file) => readFileSync(join(root, file), 'utf8');

const files = readdirSync(join(root, '.changeset')).filter((file) => file.endsWith('.md'));
if (files.length === 0) fail('there are no changes since the newest version: .changeset has no .md file');
const changes = files.sort().flatMap((file) => {
  const [, header, text] = read(`.changeset/${file}`).split(/^---\n/m);
  if (/^Upgrade:/m.test(text))
    fail(`.changeset/${file} has an upgrade note: move it to docs/operations/upgrade-notes.md`);
  const packages = Array.from(header.matchAll(/@pact-journal\/([\w-]+)/g), ([, name]) => name);
  const bump = Object.keys(HEADINGS).find((type) => header.includes(`: ${type}\n`));
  return text
    .trim()
    .split(/\n{2,}/)
    .map((paragraph) => {
      const [, mark, rest] = /^(Incompatible:\s+)?(.*)/s.exec(paragraph);
      return {
        type: mark === undefined ? bump : 'major',
        audience: audienceOf(packages),
        packages: packages.toSorted().join(', '),
        item: `- ${rest}`.replaceAll('\n', '\n  '),
      };
    });
});
// pact-node is private, and ships with the server.
for (const file of files.map((name) => `.changeset/${name}`)) {
  const text = read(file);
  const instead = /^'@pact-journal\/journal-server':/m.test(text) ? '' : "'@pact-journal/journal-server'$1";
  writeFileSync(join(root, file), text.replace(/^'@pact-journal\/pact-node'(:.*\n)/m, instead));
}
await runOrExit('changeset', ['version']);

const { version } = JSON.parse(read('apps/journal-server/package.json'));
let section = `## ${version}\n\n`;
for (const [audience, title] of Object.entries(AUDIENCES)) {
  const relevant = changes.filter((change) => change.audience === audience);
  if (relevant.length > 0) section += `### ${title}\n\n`;
  for (const [type, heading] of Object.entries(HEADINGS)) {
    const items = relevant.filter((change) => change.type === type);
    if (items.length > 0) section += `#### ${heading}\n\n${formatItems(items)}`;
  }
}
// The newest version comes first.
writeFileSync(
  join(root, 'CHANGELOG.md'),
  read('CHANGELOG.md').replace(/^(?=## )/m, () => section),
);
writeFileSync(
  join(root, 'README.md'),
  read('README.md').replace(/(?<=This is version )\d+\.\d+/, version.split('.', 2).join('.')),
);

/** @param {string[]} packages */
function audienceOf(packages) {
  if (packages.every((name) => PROGRAMS.has(name))) return 'operators';
  return packages.some((name) => PROGRAMS.has(name)) ? 'both' : 'libraries';
}

/**
 * Formats changes as Markdown lists. Changes to the same libraries share one list, below the names of those libraries.
 * @param {{ audience: string, packages: string, item: string }[]} items
 */
function formatItems(items) {
  const lists = new Map();
  for (const { audience, packages, item } of items) {
    const label = audience === 'libraries' ? `**${packages}**\n\n` : '';
    lists.set(label, `${lists.get(label) ?? label}${item}\n`);
  }
  return `${[...lists.values()].join('\n')}\n`;
}
