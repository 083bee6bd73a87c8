import { TEXT_SIZE_BYTES_MAX, UINT32_MAX } from '../limits.ts';
import { parseSignName, SIGN_NAMES_MAX } from './signs.ts';
import { parseNodeLimit, parseWaves } from './waves.ts';
import type { EnforcementMode, RoleBinding, VClusterId, VClusterPolicy } from '../types.ts';
import {
  boolean,
  id,
  integer,
  isRecord,
  oneOf,
  record,
  refuse,
  refuseSize,
  textOrNull,
  timestamp,
} from './fields.ts';
import { arrayOf, objectOf, orDefault, orNull, textOf, type Parser } from './object.ts';

const ENFORCEMENT_MODES: readonly EnforcementMode[] = ['observe', 'warn', 'enforce'];

const words = textOf(TEXT_SIZE_BYTES_MAX);
const listOfWords = arrayOf(words, 'an array of strings');

function seconds(json: unknown, path: string): number {
  return integer(json, path, 0, UINT32_MAX);
}

function sensitivity(json: unknown, path: string): number {
  if (typeof json === 'number' && Number.isFinite(json) && json >= 0) return json === 0 ? 0 : json;
  return refuse(path, 'a number from 0', json);
}

const RECORDED_GROUPS_MAX = 64;

/** These names appear in the header of a bundle, and in the configuration of a node. */
const unixGroups = arrayOf(
  (json, path) =>
    typeof json === 'string' && /^\w[\w.@-]{0,63}$/u.test(json)
      ? json
      : refuse(path, 'a Unix group such as "wheel"', json),
  'true, false or an array of Unix groups',
);

function recordedGroups(json: unknown, path: string): readonly string[] | undefined {
  if (json === true) return ['root'];
  const groups = [...new Set(unixGroups(json === false ? [] : (json ?? []), path))];
  if (groups.length > RECORDED_GROUPS_MAX) refuseSize(path, `${String(RECORDED_GROUPS_MAX)} groups`);
  return groups.length === 0 ? undefined : groups;
}

/** Returns a parser for a list without repetitions. An empty list is left out. */
const namesOf =
  (
    parse: Parser<string>,
    example: string,
    most: number,
    noun: string,
  ): Parser<readonly string[] | undefined> =>
  (json, path) => {
    const names = [...new Set(arrayOf(parse, `an array such as ["${example}"]`)(json ?? [], path))];
    if (names.length > most) refuseSize(path, `${String(most)} ${noun}`);
    return names.length === 0 ? undefined : names;
  };

const OBSERVERS_MAX = 8;

const observer: Parser<string> = (json, path) =>
  /^@|[\s,[\]]/u.test(id(json, path)) ? refuse(path, 'the name of one node', json) : id(json, path);

const checkName: Parser<string> = (json, path) => (json === 'health' ? json : parseSignName(json, path));

const HEALTHY_SECONDS_MAX = 30 * 86_400;

const unlessEmpty =
  <Value>(parse: Parser<Value>): Parser<Value | undefined> =>
  (json, path) =>
    (json ?? '') === '' ? undefined : parse(json, path);

const waves = unlessEmpty((json, path) => parseWaves(typeof json === 'number' ? String(json) : json, path));

const roleBinding = objectOf<RoleBinding>({
  allowed_actions: orDefault([], listOfWords),
  principals: orDefault([], listOfWords),
  role: words,
});

/** The fields of a policy and their defaults. In proto3, a field that was not set is an empty string. */
const policy = objectOf<VClusterPolicy>({
  ai_exec_allowed: orDefault(false, boolean),
  audit_retention_days: orDefault(2555, seconds),
  auto_converge_categories: orDefault([], listOfWords),
  base_commit_window_seconds: orDefault(900, seconds),
  drift_sensitivity: orDefault(2, sensitivity),
  emergency_allowed: orDefault(true, boolean),
  emergency_window_seconds: orDefault(14_400, seconds),
  enforcement_mode: (json, path) => ((json ?? '') === '' ? 'observe' : oneOf(json, path, ENFORCEMENT_MODES)),
  exec_whitelist: orDefault([], listOfWords),
  federation_template: orNull(words),
  healthy_seconds: unlessEmpty((json, path) => integer(json, path, 0, HEALTHY_SECONDS_MAX)),
  ignored_signs: namesOf(parseSignName, 'sudo', SIGN_NAMES_MAX, 'signs'),
  manage_packages: (json, path) => boolean(json ?? false, path) || undefined,
  max_down: unlessEmpty((json, path) => parseNodeLimit(json, path, 1)),
  max_draining: unlessEmpty((json, path) => parseNodeLimit(json, path, 1)),
  max_failed: unlessEmpty((json, path) => parseNodeLimit(json, path, 0)),
  observers: namesOf(observer, 'login1', OBSERVERS_MAX, 'nodes'),
  policy_id: (json, path) => textOrNull(json, path, TEXT_SIZE_BYTES_MAX) ?? '',
  record_sessions: recordedGroups,
  regulated: orDefault(false, boolean),
  require_ack_categories: orDefault([], listOfWords),
  required_checks: namesOf(checkName, 'observer:job', SIGN_NAMES_MAX, 'checks'),
  required_rollout: waves,
  role_bindings: orDefault([], arrayOf(roleBinding, 'an array of role bindings')),
  rollout: waves,
  shell_whitelist: orDefault([], listOfWords),
  supervisor_backend: (json, path) => ((json ?? '') === '' ? 'pact' : words(json, path)),
  two_person_approval: orDefault(false, boolean),
  updated_at: orNull(timestamp),
  vcluster_id: id,
});

const DEFAULTS = policy({ vcluster_id: 'any' }, 'policy');

/** Returns the policy of a virtual cluster that has never set one. */
export function defaultPolicy(vclusterId: VClusterId): VClusterPolicy {
  return { ...DEFAULTS, vcluster_id: vclusterId };
}

/**
 * Parses the policy of a virtual cluster. Missing fields get their defaults. `vcluster_id` is optional if `vclusterId`
 * is given.
 *
 * @throws JournalStateError `malformed` or `tooLarge`, with the field
 */
export function parsePolicy(json: unknown, vclusterId?: VClusterId, path = 'policy'): VClusterPolicy {
  return policy(withName(json, vclusterId), path);
}

/** Fills in `vcluster_id` if the policy has none. */
export function withName(json: unknown, vclusterId: unknown): unknown {
  const isNamed = !isRecord(json) || (json['vcluster_id'] ?? '') !== '';
  return isNamed ? json : { ...json, vcluster_id: vclusterId };
}

/** Refuses the fields of version 10 in an unparsed command. Version 0 stores its refusals, so their words must stay. */
export function refuseManagedPolicy(command: unknown): void {
  if (isRecord(command) && command['type'] === 'SetPolicy' && isRecord(command['policy']))
    record(command['policy'], 'policy', [...Object.keys(DEFAULTS), 'required_rollout'].sort());
}
