/** Parses the fields of a policy, from a file or from `--set`. The default of a field determines its type. */
import { defaultPolicy, DELTA_KINDS } from '@pact-journal/journal-state';
import { SiteConfigError } from '../../errors.ts';
import {
  boolean,
  Fraction,
  isBoolean,
  isList,
  misspells,
  refuse,
  spellingOf,
  truthOf,
  type Table,
} from './values.ts';

const DEFAULTS: Table = {
  ...defaultPolicy('any'),
  manage_packages: false,
  ignored_signs: [],
  observers: [],
  required_checks: [],
};
const EXAMPLES: Readonly<Record<string, string>> = {
  role_bindings: '[{"role":"ops","principals":["ann"]}]',
  observers: '["login1","login2"]',
  required_checks: '["login","observer:job"]',
  ignored_signs: '["sudo","unit:cron.service"]',
};

/** Returns the fields with their types. `parsePolicy` then checks names and ranges. Errors begin with `name`. */
export function typedPolicyFields(fields: Table, name: string): Table {
  return Object.fromEntries(
    Object.entries(fields).map(([field, value]) => [field, typed(field, value, `${name}: ${field}`)]),
  );
}

function typed(field: string, value: unknown, where: string): unknown {
  const usual = field === 'healthy_seconds' && (value ?? '') !== '' ? 30 : DEFAULTS[field];
  if (field === 'record_sessions' && !isList(value))
    return boolean(value, `${where} (or a list such as ["wheel"])`);
  if (typeof usual === 'boolean') return boolean(value, where);
  if (typeof usual === 'number') {
    const given = value instanceof Fraction ? value.value : (spellingOf(value) ?? value);
    const isNumber =
      typeof given === 'number' || (typeof given === 'string' && /^-?\d+(?:\.\d+)?$/u.test(given));
    return isNumber ? Number(given) : refuse(value, where, `a number such as ${String(usual)}`);
  }
  if (field.endsWith('_categories')) return categories(value, where);
  if (['required_rollout', 'rollout'].includes(field) && isBoolean(value) && !truthOf(value)) return '';
  if (['required_rollout', 'rollout', 'max_down', 'max_draining', 'max_failed'].includes(field))
    return spellingOf(value) ?? value;
  if (!isList(usual) || isList(value)) return value;
  return refuse(value, where, `a list such as ${EXAMPLES[field] ?? '["ps","dmesg"]'}`);
}

/** Agents can have other categories, but a misspelled kind would never match. */
function categories(value: unknown, where: string): unknown {
  if (!isList(value)) return refuse(value, where, 'a list such as ["kernel","mounts"]');
  for (const category of value) {
    const meant = typeof category === 'string' ? misspells(category, DELTA_KINDS) : undefined;
    if (meant !== undefined && meant !== category) refuse(category, where, `a kind such as "${meant}"`);
  }
  return value;
}

/** Parses `enforcement_mode=warn`, `drift_sensitivity=1.5` or `exec_whitelist=["ps","dmesg"]`. */
export function parseAssignment(text: string): readonly [string, unknown] {
  const at = text.indexOf('=');
  if (at < 1)
    throw new SiteConfigError(
      'invalidInput',
      `--set: "${text}" is not field=value, for example enforcement_mode=warn`,
    );
  const [field, given] = [text.slice(0, at), text.slice(at + 1)];
  // An unset shell variable must not turn enforcement off.
  if (field === 'enforcement_mode' && given === '')
    refuse(null, `--set: ${field}`, 'observe, warn or enforce');
  try {
    const json: unknown = JSON.parse(given);
    const isText = typeof DEFAULTS[field] === 'string' || DEFAULTS[field] === null;
    return [field, isText && typeof json === 'number' ? given : json];
  } catch {
    return [field, given];
  }
}
