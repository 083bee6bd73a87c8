/** An imported inventory and a converted template give the same bytes as real Ansible. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../../../tests/support/programs.ts';
import { readSource } from '../src/import/read.ts';
import { Omissions } from '../src/import/source.ts';
import { convertJinja } from '../src/jinja/convert.ts';
import { inventories, templates } from './jinja/generators.ts';
import { ImportedSite } from './jinja/imported-site.ts';

const SEED = Number(process.env['PACT_SEED'] ?? 1);
const HOST = 'n2.example';
/** The first line of an Ansible program names the Python that has its modules. */
const WITH_ITS_PYTHON = 'exec $(sed -n "1s/^#!//p" "$(command -v ansible-inventory)") "$@"';

/** Returns null for each template that fails. */
function renderWithAnsible(inventory: string, texts: readonly string[]): readonly (string | null)[] {
  const home = mkdtempSync(join(tmpdir(), 'pact-jinja-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  writeFileSync(join(home, 'hosts.yml'), inventory);
  const output = execFileSync(
    'sh',
    [
      '-c',
      WITH_ITS_PYTHON,
      'sh',
      join(import.meta.dirname, 'jinja/render.py'),
      join(home, 'hosts.yml'),
      HOST,
    ],
    {
      input: JSON.stringify(texts),
      encoding: 'utf8',
      stdio: 'pipe',
      env: { PATH: process.env['PATH'], HOME: home, LC_ALL: 'C.UTF-8' },
    },
  );
  return JSON.parse(output) as (string | null)[];
}

test.for([0, 1, 2])(
  'random templates render equally with inventory %i',
  { timeout: 120_000 },
  (round, context) => {
    needs(context, 'ansible-inventory');
    const sampling = { seed: 3 * SEED + round, unbiased: true };
    const [text = ''] = fc.sample(inventories, { ...sampling, numRuns: 1 });
    const texts = fc.sample(templates, { ...sampling, numRuns: 300 });
    const site = new ImportedSite(readSource({ name: 'hosts', text }, new Omissions()));
    const expected = renderWithAnsible(text, texts);
    const compared = texts.flatMap((jinja, at) =>
      expected[at] === null
        ? []
        : [{ jinja, ansible: expected[at], journal: site.render(convertJinja(jinja).liquid, HOST) }],
    );
    const different = compared.filter(({ ansible, journal }) => ansible !== journal);
    expect(different.sort((a, b) => a.jinja.length - b.jinja.length).slice(0, 3)).toEqual([]);
    expect(compared.length).toBeGreaterThan(0.75 * texts.length);
  },
);
