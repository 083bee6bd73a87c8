/** Runs oxlint once, with the workspace's configuration, on a copy of its folders that has one mistake per file. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { capture, root } from '../lib/workspace.mjs';

const LIBRARY = 'packages/zstd/src/*.ts';
const CONSOLE = 'apps/console/src/*.tsx';
const PURE = 'packages/raft-core/src/core/*.ts';
const FLEET = 'packages/fleet/src/*.ts';
const PACT_NODE = 'apps/pact-node/src/kinds/*.ts';
const UNSAFE_ACCESS = "void JSON.parse('').name;";

/** Each case is a file name in which `*` stands for a number, its code, and the rule that must report it. */
const MISTAKES = [
  [LIBRARY, 'Promise.resolve();', 'no-floating-promises'],
  [LIBRARY, 'export function f(n: 1 | 2) { switch (n) { case 1: } }', 'switch-exhaustiveness-check'],
  [LIBRARY, 'export enum Color { Red }', 'no-enum'],
  [LIBRARY, `it.${'only'}('runs');`, 'no-restricted-properties'],
  [LIBRARY, 'export type Value = any;', 'no-explicit-any'],
  [LIBRARY, 'export const f = (n?: number) => n!;', 'no-non-null-assertion'],
  [LIBRARY, UNSAFE_ACCESS, 'no-unsafe-member-access'],
  [
    FLEET,
    "export { RULES_FOR_SITES } from '@pact-journal/journal-state/internal/commands';",
    'no-old-levels',
  ],
  [FLEET, 'export const f = (poll: { level?: number }) => (poll.level ?? 0) < 14;', 'no-old-levels'],
  [LIBRARY, 'export const f = (featureLevel: () => number) => 17 <= featureLevel();', 'no-old-levels'],
  [CONSOLE, 'Promise.resolve();', 'no-floating-promises'],
  ['scripts/*.mjs', 'missing();', 'no-undef'],
  [PURE, 'void process;', 'no-restricted-globals'],
  [PURE, 'Math.random();', 'no-restricted-properties'],
  [PURE, "import 'node:fs/promises';", 'no-restricted-imports'],
  [PURE, 'Date.now();', 'no-restricted-syntax'],
  [PURE, 'export async function f() {}', 'no-restricted-syntax'],
  [FLEET, 'setImmediate(f);', 'no-restricted-globals'],
  [FLEET, 'AbortSignal.timeout(1);', 'no-restricted-properties'],
  [FLEET, "export { uptime } from 'node:os';", 'no-restricted-imports'],
  [FLEET, 'new Date();', 'no-restricted-syntax'],
  [PACT_NODE, 'setTimeout(f);', 'no-restricted-globals'],
  [PACT_NODE, 'Date.now();', 'no-restricted-properties'],
  [PACT_NODE, "export { connect } from 'node:net';", 'no-restricted-imports'],
  [PACT_NODE, "readFileSync('/etc/hosts');", 'no-restricted-syntax'],
] as const;
const ALLOWED = [
  ['packages/journal-state/src/*.ts', 'export const f = (rules: number) => rules < 7;'],
  [FLEET, 'export const f = (level: number) => level < 18;'],
  ['packages/journal-state/src/node/*.ts', "import 'node:fs';"],
  ['apps/pact-node/src/system/*.ts', "import 'node:os';"],
  ['packages/zstd/test/long/*.ts', UNSAFE_ACCESS],
  ['tests/system/*.ts', UNSAFE_ACCESS],
  ['tests/long/*.ts', UNSAFE_ACCESS],
  ['tests/support/*.ts', UNSAFE_ACCESS],
] as const;

const directory = mkdtempSync(join(tmpdir(), 'lint-rules-'));
const cases = [...MISTAKES, ...ALLOWED];
let findings: readonly { readonly filename: string; readonly code: string }[];

function fileOf(pattern: string, code: string): string {
  const index = cases.findIndex((each) => each[0] === pattern && each[1] === code);
  return pattern.replace('*', String(index));
}

function rulesThatReport(pattern: string, code: string): string {
  const ofFile = findings.filter(({ filename }) => filename === fileOf(pattern, code));
  return ofFile.map((finding) => finding.code).join();
}

beforeAll(() => {
  for (const path of ['oxlint.config.ts', 'scripts/lint-rules', 'packages/journal-state/src/parse/rules.ts'])
    cpSync(join(root, path), join(directory, path), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  const compilerOptions = { strict: true, lib: ['ES2015'], types: [] };
  const files = cases.map(([pattern, code]) => fileOf(pattern, code));
  const include = files.filter((file) => !file.endsWith('.mjs'));
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions, include }));
  for (const [pattern, code] of cases) {
    const file = join(directory, fileOf(pattern, code));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, code);
  }
  const { code, stdout, output } = capture('oxlint', ['--format=json', ...files], { cwd: directory });
  expect(code, output).toBe(1);
  findings = (JSON.parse(stdout) as { diagnostics: typeof findings }).diagnostics;
}, 60_000);

afterAll(() => rmSync(directory, { recursive: true }));

it.each(MISTAKES)('lint rejects in %s: %s', (pattern, code, rule) => {
  expect(rulesThatReport(pattern, code)).toContain(`(${rule})`);
});

it.each(ALLOWED)('lint accepts in %s: %s', (pattern, code) => {
  expect(rulesThatReport(pattern, code)).toBe('');
});
