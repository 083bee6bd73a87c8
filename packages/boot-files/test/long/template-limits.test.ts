/** No template may keep a member from its heartbeats, or exhaust its memory. */
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { BootFiles } from '../../src/index.ts';
import { problemOfContent, problemSteps, templatesOf } from '../../src/internal/translation.ts';
import { liquid, Rendering } from '../../src/templates/engine.ts';
import { parseSteps } from '../../src/templates/parser.ts';
import { LIQUID, Site } from '../site.ts';

const LINE = '10.0.0.1 host.{{ variables.domain | default: "x" }}\n';
const doubled = (text: string, times: number): string =>
  `{% assign s = "${text}" %}{% for i in (1..${String(times)}) %}{% assign s = s | append: s %}{% endfor %}`;

function siteWith(template: string): Site {
  const site = new Site();
  site.assign('n1', 'a');
  site.declare('Global', '/f', template, LIQUID);
  return site;
}

it('checks 20,000 lines with a pause after each, also inside of one block', () => {
  const template = `{% if node.name %}${LINE.repeat(20_000)}{% endif %}{{ node.nmae }}`;
  expect([...problemSteps(Buffer.from(template), LIQUID)].length).toBeGreaterThan(3 * 20_000);
  expect(problemOfContent(Buffer.from(template), LIQUID)).toMatch(
    /^line 20001: .*did you mean {{node.name}}/,
  );
});

it.each([
  ['250000 words', LINE.repeat(30_000)],
  ['500000 lines', '\n'.repeat(500_001)],
  ['32768 characters in one tag', `{{ "${'a'.repeat(40_000)}" }}`],
  ['100 levels', '{% if true %}'.repeat(101)],
])('refuses a new template with more than %s', (limit, template) => {
  expect(problemOfContent(Buffer.from(template), LIQUID)).toContain(`more than ${limit}`);
});

it('renders a stored template that is beyond the limits for new ones', () => {
  expect(siteWith(`{{ "${'a'.repeat(40_000)}" | size }}`).text('n1')).toBe('40000');
});

it('refuses a variable with too many values', () => {
  expect(problemOfContent(Buffer.from(`[${'[],'.repeat(300_000)}1]`), { syntax: 'json' })).toContain(
    'more than 500000',
  );
});

it('finds the missing end of a plain placeholder before many spaces', () => {
  expect(problemOfContent(Buffer.from(`{{${' '.repeat(500_000)}`), { template: true })).toContain(
    'there is no }}',
  );
});

it.each([
  ['{% for i in (1..60000000) %}a{% endfor %}', 'more than 1000000 elements'],
  ['{{ nodes | where_exp: "n", "(1..60000000) contains 1" | size }}', 'more than 1000000 elements'],
  ['{% for i in (10000000000000000..10000000000000010) %}{% endfor %}', 'range are too large'],
  ['{% for i in (1..60) %}{% assign x = (1..900000) %}{% endfor %}', 'needs more than 1000000 steps'],
  [`${doubled('a', 23)}{{ s | split: "" | size }}`, 'split gets too much'],
  [`${doubled('a', 19)}{{ s | remove_last: s }}`, 'remove_last gets too much'],
  [`${doubled('a.', 19)}{{ nodes | where: s | size }}`, 'where gets too much'],
  [`${doubled(' ', 20)}{{ s | prepend: "a" | append: "b" | split: " " | join: "+" }}`, 'a+b'],
])('ends %s', (template, result) => {
  expect(siteWith(template).text('n1')).toContain(result);
});

it('prepares all long templates of a node in steps, although they list no nodes', async () => {
  const site = siteWith('');
  const paths = Array.from({ length: 12 }, (_, at) => `/f${String(at)}`);
  for (const path of paths)
    site.declare('Global', path, `{% for i in (1..20000) %}{% endfor %}{{ node.name }}${path}`, LIQUID);
  const steps = () =>
    paths.map((path) =>
      templatesOf(site.journal).stepsOf(
        site.journal.effectiveItem('Global', 'files', path) ?? { value: null },
      ),
    );
  const files = new BootFiles({ view: () => site.journal });
  const prepared = files.prepare('n1');
  expect(await Promise.race([prepared, setImmediate('other work')])).toBe('other work');
  await prepared;
  const before = steps();
  files.archive('n1');
  expect(steps()).toEqual(before);
});

it('accepts and renders random templates like the parser of LiquidJS', () => {
  let seed = 1;
  const pick = <Value>(values: readonly Value[]): Value =>
    values[(seed = (seed * 48_271) % 2_147_483_647) % values.length] as Value;
  const blocks = ['if a', 'unless a', 'for a in (1..2)', 'case a', 'capture b', 'comment', 'raw'];
  const tags = [
    'else',
    'elsif b',
    'when 1',
    'break',
    'assign a = 2',
    '# note',
    'endif',
    'endcomment',
    'comment',
    'wrong',
  ];
  const tag = (text: string): string => `{%${pick(['', '-'])} ${text} ${pick(['', '-'])}%}`;
  const part = (depth: number): string => {
    const block = pick(blocks);
    if (depth === 0 || pick([true, false]))
      return pick([' x\n ', '{ ', '{{ a }}', '{{- b -}}', '{{ "}}" }}', tag(pick(tags))]);
    return (
      tag(block) + part(depth - 1) + part(depth - 1) + part(depth - 1) + tag(`end${block.replace(/ .*/, '')}`)
    );
  };
  const output = (parse: () => ReturnType<typeof liquid.parse>): string | undefined => {
    try {
      return String(toEnd(new Rendering({ a: 1, b: 'b' }).run(parse())));
    } catch {
      return undefined;
    }
  };
  let accepted = 0;
  for (let round = 0; round < 2_000; round += 1) {
    const text = part(3) + part(2);
    const expected = output(() => liquid.parse(text));
    expect(
      output(() => toEnd(parseSteps(text, true)).templates),
      text,
    ).toBe(expected);
    if (expected !== undefined) accepted += 1;
  }
  expect(accepted).toBeGreaterThan(500);
});
