/** An imported inventory and a converted template give the same bytes as real Ansible. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { readSource } from '../../src/import/read.ts';
import { Omissions } from '../../src/import/source.ts';
import { convertJinja } from '../../src/jinja/convert.ts';
import { inventories, templates } from '../jinja/generators.ts';
import { ImportedSite } from '../jinja/imported-site.ts';

const SEED = Number(process.env['PACT_SEED'] ?? 1);
const HOST = 'n2.example';
/** The first line of an Ansible program names the Python that has its modules. */
const WITH_ITS_PYTHON = 'exec $(sed -n "1s/^#!//p" "$(command -v ansible-inventory)") "$@"';

/** Returns null for each template that fails. */
function renderWithAnsible(inventory: string, texts: readonly string[]): readonly (string | null)[] {
  const home = mkdtempSync(join(tmpdir(), 'pact-jinja-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  writeFileSync(join(home, 'hosts'), inventory);
  const output = execFileSync(
    'sh',
    ['-c', WITH_ITS_PYTHON, 'sh', join(import.meta.dirname, '../jinja/render.py'), join(home, 'hosts'), HOST],
    {
      input: JSON.stringify(texts),
      encoding: 'utf8',
      stdio: 'pipe',
      env: { PATH: process.env['PATH'], HOME: home, LC_ALL: 'C.UTF-8' },
    },
  );
  return JSON.parse(output) as (string | null)[];
}

function hasLateSet(jinja: string): boolean {
  try {
    convertJinja(jinja);
    return false;
  } catch (error) {
    return String(error).includes('this set hides');
  }
}

test.for([0, 1, 2])(
  'random templates render equally with inventory %i',
  { timeout: 120_000 },
  (round, context) => {
    needs(context, 'ansible-inventory');
    const sampling = { seed: 3 * SEED + round, unbiased: true };
    const [text = ''] = fc.sample(inventories, { ...sampling, numRuns: 1 });
    const texts = fc.sample(
      templates.filter((jinja) => !hasLateSet(jinja)),
      { ...sampling, numRuns: 300 },
    );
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

test.for([
  {
    format: 'YAML',
    text: `all:
  hosts: {${HOST}: }
  vars:
    numbered: {10: a, 9: b, 0: c, 0644: d}
    quoted: {"9": a}
    copy: "{{ numbered }}"
    people: [{until: 2020-01-02}]
    huge: 18446744073692774399
    long: 1234567890123456
    namespace: hpc
    merged: {k: 1, <<: [{z: 1, a: 2}, {y: 1, z: 9}]}`,
    texts: [
      '{{ numbered }} {{ numbered | dictsort | map("first") | list }} {{ copy[9] }} {{ numbered | to_json }} {{ numbered | tojson }}',
      '{{ numbered["9"] | default("-") }} {{ "9" in numbered }} {{ quoted }} {{ {1: 2, "1": 3} | length }}',
      '{% for key in numbered if key %}{{ key + 1 }}{% endfor %}',
      '{{ people[0].until }} {{ people[0].until is string }} {{ people | to_json }} {{ huge | to_json }} {{ long + 1 }}',
      '{{ namespace }} {{ merged }} {{ (1, 2) + (3,) == [1, 2, 3] }} {{ ["1:30.5", ".1_0"] | to_nice_yaml }}',
      '{% set d = {"a": 1, "b": 2} %}{% set _ = d.update({"b": 2, "a": 1}) %}{{ d }}',
    ],
  },
  {
    format: 'INI',
    text: `${HOST} a=0x1f b=1_000 c=+5 d=.5 e=1e3 f=010 g=1-3 h=10.0.0.1 i=1:30 j=(1) k={1:2} l=a,b ports=80,443`,
    texts: ['{{ [a, b, c, d, e, f, g, h, i, j, k, l] }} {{ ports | join(" ") }}'],
  },
])('keys and values of $format keep their types', { timeout: 120_000 }, ({ text, texts }, context) => {
  needs(context, 'ansible-inventory');
  const site = new ImportedSite(readSource({ name: 'hosts', text }, new Omissions()));
  expect(texts.map((jinja) => site.render(convertJinja(jinja).liquid, HOST))).toEqual(
    renderWithAnsible(text, texts),
  );
});
