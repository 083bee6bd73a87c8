/** Reads the alerts of this project from `rules.yml`. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const RULES_FILE = fileURLToPath(
  new URL('../../../apps/journal-server/deploy/prometheus/rules.yml', import.meta.url),
);

export interface AlertRule {
  readonly name: string;
  readonly expression: string;
  readonly severity: string;
  readonly runbook: string;
}

/** Reads `rules.yml`, in which every value is on one line. */
export function alertRules(): readonly AlertRule[] {
  const [, ...rules] = readFileSync(RULES_FILE, 'utf8').split(/^ +- alert: /mu);
  return rules.map((rule) => {
    const value = (key: string): string => new RegExp(`^ +${key}: '?(.*?)'?$`, 'mu').exec(rule)?.[1] ?? '';
    return {
      name: rule.slice(0, rule.indexOf('\n')),
      expression: value('expr'),
      severity: value('severity'),
      runbook: value('runbook_url'),
    };
  });
}
