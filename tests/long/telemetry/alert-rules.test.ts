/** Tests the alert rules and their documentation. `provoked-alerts.test.ts` makes all alerts fire. */
import { globSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, test } from 'vitest';
import { ALARM_CODES } from '../../../apps/journal-server/src/server/alarms/alarms.ts';
import { alertRules, RULES_FILE } from '../../support/server/alert-rules.ts';
import { needs } from '../../support/programs.ts';
import { promtool } from '../../support/server/prometheus.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const PAGES = 'https://github.com/pact-journal/pact-journal/blob/main/';
const RUNBOOKS = 'docs/operations/runbooks.md';
const rules = alertRules();
const page = (path: string): string => readFileSync(`${ROOT}${path}`, 'utf8');

/** Returns the anchors that GitHub creates for the headings of a page. */
function anchors(text: string): readonly string[] {
  return [...text.matchAll(/^#+ (.*)$/gmu)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

describe('with promtool', () => {
  beforeEach((context) => {
    needs(context, 'promtool');
  });

  test('the rules and the example configuration are valid', async () => {
    expect(await promtool(['check', 'rules', RULES_FILE])).toMatchObject({ code: 0 });
    const example = await promtool(['check', 'config', 'prometheus.yml'], '', dirname(RULES_FILE));
    expect(example).toMatchObject({ code: 0 });
  });

  test('alerts fire only above their thresholds and after their durations', async () => {
    const result = await promtool(['test', 'rules', 'rules.test.yml'], '', dirname(RULES_FILE));
    expect(result, result.output).toMatchObject({ code: 0 });
  });
});

describe('alarms', () => {
  test('are the same as in their table', () => {
    const documented = [...page(RUNBOOKS).matchAll(/^\| `(\w+)` /gmu)].map(([, code]) => code);
    expect(documented.sort()).toEqual([...ALARM_CODES].sort());
  });

  test('have one alert each', () => {
    const matched = rules.flatMap(({ expression }) =>
      [...expression.matchAll(/pact_alarms_raised\{code=~?"([^"]*)"\}/gu)].flatMap(([, codes = '']) =>
        codes.split('|'),
      ),
    );
    expect(matched.sort()).toEqual([...ALARM_CODES].sort());
  });
});

describe('the documentation of an alert', () => {
  test.each(rules)('$name', ({ runbook, severity }) => {
    expect(severity).toMatch(/^(warning|critical)$/u);
    expect(runbook.startsWith(PAGES)).toBe(true);
    const [path = '', anchor = ''] = runbook.slice(PAGES.length).split('#');
    expect(anchors(page(path))).toContain(anchor);
  });

  test('has only sections of existing alerts', () => {
    const sections = [...page(RUNBOOKS).matchAll(/^### (Pact\w+)$/gmu)].map(([, name]) => name);
    const linked = rules.filter(({ runbook }) => runbook.includes('#pact')).map(({ name }) => name);
    expect(sections.sort()).toEqual(linked.sort());
  });

  test('contains only existing metrics, links and log lines', () => {
    const text = page(RUNBOOKS);
    const metrics = page('docs/reference/metrics.md');
    for (const [, metric = ''] of text.matchAll(/`(pact_\w+)`/gu)) expect(metrics).toContain(`\`${metric}\``);
    for (const [, path = '', anchor = ''] of text.matchAll(/\]\(([^)#]*)#([^)]*)\)/gu))
      expect(anchors(page(path === '' ? RUNBOOKS : `docs/operations/${path}`))).toContain(anchor);
    const sources = globSync('{apps/journal-server,packages/fleet,packages/journal*}/src/**/*.ts', {
      cwd: ROOT,
    })
      .map(page)
      .join('');
    for (const [, line = ''] of text.matchAll(/log (?:line|has)\s`([^`]+)`/gu))
      expect(sources).toContain(line);
  });
});
