/** Checks the language of what users read, the length of pages, and the subjects of commits that are not upstream yet. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkLength, checkSubject, checkVersions, checkWording } from './lib/prose.mjs';
import { root } from './lib/workspace.mjs';

/** Files that are older than this check, and that it would refuse. The list only gets shorter. */
const EXEMPT = [
  'packages/journal-state/src/apply/approval.ts',
  'packages/journal-state/src/apply/entry.ts',
  'packages/journal-state/src/apply/level.ts',
  'packages/journal-state/src/apply/modify.ts',
  'packages/journal-state/src/apply/quota.ts',
  'packages/journal-state/src/apply/stored.ts',
  'packages/journal-state/src/query/evaluate.ts',
  'packages/journal-state/src/query/inventory.ts',
  'packages/journal-state/src/query/operations.ts',
  'packages/journal-state/src/query/secrets.ts',
];

/** Files and folders that are checked, and exceptions. `node scripts/prose.mjs PATH...` checks others. */
const COVERED = [
  '*.md',
  'apps',
  'docs',
  'packages',
  'scripts',
  'tests',
  ':!*/gen/*',
  ':!.changeset',
  ':!apps/journal-server/deploy',
  ':!docs/api',
  ...EXEMPT.map((file) => `:!${file}`),
  ':!scripts/test/long/prose.test.ts',
];
const paths = process.argv.length > 2 ? process.argv.slice(2) : COVERED;

/** Returns the lines that git prints, or undefined if it fails. */
function git(...args) {
  try {
    const options = { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] };
    return execFileSync('git', args, options).split('\n').filter(Boolean);
  } catch {
    return undefined;
  }
}

/** Returns the subjects since the branch left the upstream branch, or none if a shallow clone lacks that commit. */
function newSubjects() {
  for (const upstream of ['origin/HEAD', 'origin/main', '@{upstream}', 'main']) {
    const [base] = git('merge-base', 'HEAD', upstream) ?? [];
    if (base !== undefined) return git('log', '--no-merges', '--format=%s', `${base}..HEAD`) ?? [];
  }
  return [];
}

/** Returns the existing files below these paths, including new ones. */
const filesIn = (...places) =>
  (git('ls-files', '--cached', '--others', '--exclude-standard', '--', ...places) ?? []).filter((file) =>
    existsSync(join(root, file)),
  );
const read = (file) => readFileSync(join(root, file), 'utf8');

const findings = filesIn(...paths)
  .filter((file) => /\.(md|ts|mjs|toml|ya?ml|sh|service|conf)$/.test(file))
  .flatMap((file) => [checkWording, checkVersions, checkLength].flatMap((check) => check(file, read(file))));
for (const subject of newSubjects()) {
  const fault = checkSubject(subject);
  if (fault !== undefined) findings.push(`commit "${subject}": ${fault}`);
}
for (const finding of findings) console.error(finding);
process.exitCode = findings.length === 0 ? 0 : 1;
