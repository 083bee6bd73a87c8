/** Finds wording that readers stumble over: in Markdown, in comments of configuration files, and in strings and doc comments of code. */
import ts from 'typescript';

export const SENTENCE_WORDS_MAX = 40;
export const SUBJECT_LENGTH_MAX = 72;
const GUIDE_WORDS_MAX = 3_000;
const TOP_PAGE_WORDS_MAX = new Map([
  ['README.md', 1_600],
  ['ARCHITECTURE.md', 3_000],
  ['CONTRIBUTING.md', 1_500],
  ['CHANGELOG.md', 8_000],
]);
const UPGRADE_NOTES = 'docs/operations/upgrade-notes.md';
const UPGRADE_PAGES = ['docs/operations/upgrading.md', UPGRADE_NOTES];

/** Our own versions begin with 0, unlike the versions of all programs that the manual names. */
const OLD_VERSIONS = [
  /\blevels?\]? \d+/i,
  /(?<![\w.])0\.\d+\.\d+|\b(version|release)s? 0\.\d+/i,
  /\b(older|earlier) (releases?|clients?|servers?|members?|versions? of (the journal|pact-\w+)|pact-node)\b/i,
];

/** Add a pattern after a reader stumbled over the wording, and only if almost all of its matches are wrong. */
const WORDINGS = [
  [/\b(somebody|anybody|nobody)\b/i, 'the name of the person or program'],
  [/\b(whoever|whomever|whom)\b/i, 'the name of the person or program'],
  [/\bone an? (?!few\b|time\b)/i, '"one per ..."'],
  [/\b(bytes|calls|commits|connections|entries|requests) a (call|day|minute|node|second)\b/i, '"per"'],
  [/\b(is|are|was|were|be|been) told\b/i, 'say who sends or reports what'],
  [/\bcan(not| be|not be) told\b/i, '"is unknown"'],
  [/\bknows? of\b/i, '"has" or "lists"'],
  [/[,;:] for (it|that|there|these|they|this|we|you)\b(?! reason)/i, '"because"'],
  [/\bwhere (none|nothing|there (are|is|was|were) (no|none|not))\b/i, '"if"'],
  [/\b(empty|fails?|false|null|refused|undefined) where\b/i, '"if" or "when"'],
  [/\b(that|those) of\b/i, 'repeat the noun'],
  [/\bof (its|their|your) own\b/i, '"its own ..." or "a separate ..."'],
  [/\bany ?more\b/i, '"no longer"'],
  [/\b(go|goes|went|going) on\b/i, '"continue"'],
  [/\bmay not\b/i, '"must not", "cannot" or "might not"'],
  [/\bmend(s|ed)?\b/i, '"fix" or "repair"'],
  [/\bbeside\b(?! Warewulf)/i, '"next to", "with" or "in addition to"'],
  [/\b(anew|altogether|hitherto|thereby|thereof|whereby|wherein)\b/i, 'a simpler word'],
  [/\bhas (it|itself|them) \w+ed\b/i, 'the verb alone'],
];

/** Markdown without code, links' targets and markup; a table cell, a list item or a paragraph is one passage. */
function markdownPassages(text) {
  const plain = text
    .replace(/^( *)```[\s\S]*?^\1```$/gm, (code) => code.replace(/[^\n]+/g, ''))
    .replace(/`[^`]+`/g, (code) => code.replace(/[^\n]+/g, 'CODE'))
    .replace(/\]\([^)\s]*\)/g, ']');
  const passages = [];
  let open;
  for (const [at, line] of plain.split('\n').entries()) {
    const row = line.startsWith('|');
    if (row) for (const cell of line.split('|')) passages.push({ line: at + 1, text: cell.trim() });
    const begins = /^\s*([-*]|\d+\.|#+) /.test(line);
    if (row || line.trim() === '' || begins) open = undefined;
    if (row || line.trim() === '') continue;
    if (open === undefined) passages.push((open = { line: at + 1, text: '' }));
    open.text += `${line.trim()} `;
  }
  return passages;
}

/** The comments of TOML, YAML, systemd and shell files. */
const hashPassages = (text) =>
  text.split('\n').flatMap((line, at) => {
    const [, comment] = /^\s*#+ (.*)$/.exec(line) ?? [];
    return comment === undefined ? [] : [{ line: at + 1, text: comment }];
  });

const unstarred = (comment) =>
  comment
    .replace(/^\s*\/?\*+\/?/gm, ' ')
    .replace(/\*\/$/, '')
    .replaceAll(' | ', '. ');

/** Strings, template texts and doc comments. */
function codePassages(text) {
  const source = ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest, false);
  const lineAt = (position) => source.getLineAndCharacterOfPosition(position).line + 1;
  const passages = [...text.matchAll(/\/\*\*[\s\S]*?\*\//g)].map(({ 0: comment, index }) => ({
    line: lineAt(index),
    text: unstarred(comment)
      .replace(/`[^`]*`/g, 'CODE')
      .replace(/ \| /g, '\n\n'),
  }));
  const visit = (node) => {
    if (ts.isImportDeclaration(node)) return;
    if (ts.isStringLiteralLike(node)) passages.push({ line: lineAt(node.end), text: node.text });
    else if (ts.isTemplateExpression(node)) {
      const parts = [node.head, ...node.templateSpans.map(({ literal }) => literal)];
      passages.push({ line: lineAt(node.head.end), text: parts.map((part) => part.text).join('VALUE') });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return passages;
}

function passagesOf(file, text) {
  if (file.endsWith('.md')) return markdownPassages(text);
  return /\.(ts|mjs)$/.test(file) ? codePassages(text) : hashPassages(text);
}

/** Returns one line per finding, with the file, the line number, and what to write instead. */
export function checkWording(file, text) {
  const findings = [];
  for (const { line, text: passage } of passagesOf(file, text)) {
    for (const [pattern, instead] of WORDINGS) {
      const [found] = pattern.exec(passage.replace(/\s+/g, ' ')) ?? [];
      if (found !== undefined) findings.push(`${file}:${line}: "${found}": write ${instead}`);
    }
    for (const sentence of passage.split(/[.?!:;]\s+|\n\s*\n/)) {
      const words = sentence.split(/\s+/).filter((word) => /\w/.test(word));
      if (words.length <= SENTENCE_WORDS_MAX) continue;
      const start = words.slice(0, 4).join(' ');
      findings.push(`${file}:${line}: "${start} ...": ${words.length} words; split the sentence`);
    }
  }
  return findings;
}

/** Pages for users. The API pages are generated, and the internals are for developers. */
const isManual = (file) => /^docs\/(?!api\/|internals\/|site\/).*\.md$/.test(file);

/** Returns the places where a page of the manual, other than the pages for upgrades, speaks of a feature level or an old version. */
export function checkVersions(file, text) {
  if (!isManual(file) || UPGRADE_PAGES.includes(file)) return [];
  return markdownPassages(text).flatMap(({ line, text: passage }) => {
    const [found] = OLD_VERSIONS.map((pattern) => pattern.exec(passage)).find(Boolean) ?? [];
    return found === undefined ? [] : [`${file}:${line}: "${found}": move this to ${UPGRADE_NOTES}`];
  });
}

/** Counts everything between spaces, including code, but not the bars and rules of tables. */
const countWords = (text) => text.split(/[\s|]+/).filter((word) => !/^(|-{3,}|:-+:?|-+:)$/.test(word)).length;

/** Returns a finding if a guide, or a page at the top of the repository, has too many words. */
export function checkLength(file, text) {
  const wordsMax = /^docs\/guides\/.*\.md$/.test(file) ? GUIDE_WORDS_MAX : TOP_PAGE_WORDS_MAX.get(file);
  if (wordsMax === undefined) return [];
  const words = countWords(text);
  return words > wordsMax
    ? [`${file}: ${words} words; at most ${wordsMax}: move a topic to another page`]
    : [];
}

/** Returns what is wrong with a commit subject, or undefined. */
export function checkSubject(subject) {
  if (/^(Revert|Reapply) "/.test(subject)) return undefined;
  if (subject.length > SUBJECT_LENGTH_MAX)
    return `${subject.length} characters; at most ${SUBJECT_LENGTH_MAX}`;
  if (!/^[a-z][\w./-]*(, [\w./-]+)*: (?!(an?|the|its?|no|of)\b)[a-z]/.test(subject))
    return 'write `area: verb what`, for example `wal-storage: sync the directory`';
  return undefined;
}
