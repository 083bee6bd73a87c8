/** What the docs of the last release show still works. tests/long/upgrade/last-docs.test.ts has the parts that need servers. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import * as presentNode from '../../../apps/pact-node/src/invocation.ts';
import { sectionsAfter } from '../../../scripts/last-release/files.ts';
import { DOCS_BREAKS } from '../../../scripts/last-release/intended-breaks.ts';
import { root } from '../../../scripts/lib/workspace.mjs';
import { runHere } from '../../support/server/run-cli.ts';
import { differenceOf, examplesThatNeed, PRESENT, Project, RELEASED } from './last-docs/examples.ts';
import {
  codeBlocks,
  expectOnlyIntended,
  PAGES,
  readReleased,
  RELEASE,
  scratchFolder,
} from './last-docs/pages.ts';
import { parserOf } from './last-docs/parser.ts';

const PASSWORD_HASH = `$6$salt$${'a'.repeat(86)}\n`;

const releasedParser = await parserOf(RELEASE);
const presentParser = await parserOf(root);

const missing = (released: Iterable<string>, present: ReadonlySet<string>): Map<string, string> =>
  new Map([...released].filter((name) => !present.has(name)).map((name) => [name, 'is gone']));

test('each intended break has its upgrade note', () => {
  const notes = sectionsAfter(RELEASE, 'docs/operations/upgrade-notes.md').replaceAll(/\s+/gu, ' ');
  expect(DOCS_BREAKS.filter(({ step }) => step === '' || !notes.includes(step))).toEqual([]);
});

test('each command, argument and option in the help still exists', async () => {
  const invocation = pathToFileURL(join(RELEASE, 'apps/pact-node/src/invocation.ts'));
  const releasedNode = (await import(invocation.href)) as typeof presentNode;
  const offersOf = ({ USAGE }: typeof presentNode): readonly string[] =>
    (USAGE.match(/(?<=^ {2})[a-z]+|--[a-z-]+/gmu) ?? []).map((word) => `pact-node ${word}`);
  expect(releasedParser.offers.size).toBeGreaterThan(1_000);
  expect(offersOf(releasedNode).length).toBeGreaterThan(15);
  expectOnlyIntended(
    'help',
    missing(
      [...releasedParser.offers, ...offersOf(releasedNode)],
      new Set([...presentParser.offers, ...offersOf(presentNode)]),
    ),
  );
});

test('each command line of the manual is still accepted', async () => {
  const scripts = [
    ...codeBlocks('sh', 'console').map(({ code }) => code.replaceAll(/ *\\\n */gu, ' ')),
    ...PAGES.flatMap((page) => readReleased(page).match(/(?<=`)pact-journal [^`]+(?=`)/gu) ?? []),
  ];
  const lines = scripts.flatMap(
    (script) => script.match(/(?<=(?:^|[\s(]|\.\/)pact-journal )(?:'[^']*'|"[^"]*"|[^\n#|<>&;)'"])+/gu) ?? [],
  );
  const findings = new Map<string, string>();
  let accepted = 0;
  for (const line of new Set(lines.map((each) => each.trim()))) {
    const words = (line.match(/(?:'[^']*'|"[^"]*"|\S)+/gu) ?? []).map((word) =>
      word.replaceAll(/'([^']*)'|"([^"]*)"/gu, '$1$2'),
    );
    const refusal = await presentParser.refusalOf(words);
    if (refusal === undefined) accepted += 1;
    // Some lines have placeholders, or only name a command. The test of the help covers their options.
    else if ((await releasedParser.refusalOf(words)) === undefined)
      findings.set(`pact-journal ${line}`, refusal);
  }
  expectOnlyIntended('commands', findings);
  expect(accepted).toBeGreaterThan(150);
});

test('each setting, variable and metric still exists', () => {
  const namesIn = (checkout: string): ReadonlySet<string> => {
    const page = (name: string): string => readFileSync(join(checkout, 'docs/reference', name), 'utf8');
    const settings = page('settings.md')
      .split(/^## /mu)
      .flatMap((section) =>
        (section.match(/(?<=^\| `)\w+/gmu) ?? []).map(
          (key) => `${section.slice(0, section.indexOf('\n'))} ${key}`,
        ),
      );
    const variables = page('settings.md').match(/\bPACT_\w+/gu) ?? [];
    const metrics = page('metrics.md').match(/(?<=^\| `)\w+(?=`(?!.*\| Deprecated ))/gmu) ?? [];
    expect(Math.min(settings.length, variables.length, metrics.length)).toBeGreaterThan(30);
    return new Set([...settings, ...variables, ...metrics]);
  };
  expectOnlyIntended('names', missing(namesIn(RELEASE), namesIn(root)));
});

test('the example site and the sites of the guides still pass "check"', async () => {
  const example = 'apps/examples/slurm-site';
  const sites = new Map([[example, join(RELEASE, example)]]);
  // The other blocks are settings of a member.
  const blocks = codeBlocks('toml').filter(
    ({ page, code }) => page.startsWith('docs/guides/') && !code.includes('[listen]'),
  );
  for (const { name, code } of blocks) {
    const folder = scratchFolder();
    for (const source of code.match(/(?<=source = ")(?:files|secrets)\/[^"]+/gu) ?? []) {
      mkdirSync(dirname(join(folder, source)), { recursive: true });
      writeFileSync(join(folder, source), source.endsWith('.hash') ? PASSWORD_HASH : 'text\n');
    }
    writeFileSync(join(folder, 'site.toml'), code);
    sites.set(name, folder);
  }
  const findings = new Map<string, string>();
  for (const [name, folder] of sites) {
    const { code, stderr } = await runHere(['check', folder]);
    if (code !== 0) findings.set(name, stderr);
  }
  expectOnlyIntended('sites', findings);
  expect(sites.size).toBeGreaterThan(10);
});

test('each example that runs alone prints the same as with its release', async () => {
  const examples = examplesThatNeed(undefined);
  const findings = new Map<string, string>();
  for (const example of examples) {
    const [released, present] = await Promise.all([
      new Project(RELEASED).run(example),
      new Project(PRESENT).run(example),
    ]);
    const difference = differenceOf(example, released, present);
    if (difference !== undefined) findings.set(example.name, difference);
  }
  expectOnlyIntended('examples', findings);
  expect(examples.length).toBeGreaterThan(10);
});
