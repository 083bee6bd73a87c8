/** Generates the JSON that a client can send for an entry. Each field has all the spellings that the parser knows, and some wrong ones. */
import fc from 'fast-check';

type Json = fc.Arbitrary<unknown>;

/** Stands for a number that JSON.stringify would write differently. */
const raw = (text: string): string => `raw ${text}`;
const oneOf = (...values: readonly unknown[]): Json => fc.constantFrom(...values);
const orNull = (value: Json): Json => fc.oneof({ arbitrary: value, weight: 4 }, fc.constant(null));

/** The keys come in any order. */
function object(required: Record<string, Json>, optional: Record<string, Json> = {}): Json {
  return fc
    .record({ ...required, ...optional }, { requiredKeys: Object.keys(required) })
    .map((fields) => Object.entries(fields))
    .chain((fields) => fc.shuffledSubarray(fields, { minLength: fields.length }))
    .map((fields) => Object.fromEntries(fields));
}

/** Mostly leaves a field out, so that few entries are refused. */
const rarely = (value: Json): Json => fc.oneof({ arbitrary: fc.constant(undefined), weight: 5 }, value);

/** Has escapes, lone surrogates, and pieces that look like the JSON of a command. */
export const texts: fc.Arbitrary<string> = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 6 }),
  fc
    .array(
      fc.constantFrom(
        ...['"command":{', '"type":"AppendEntry"}', ',"parent":null', ',"state_delta":', ',"ttl_seconds":'],
        ...['},', '\\', '\n', '\ud800', 'é', '["'],
      ),
      { maxLength: 3 },
    )
    .map((parts) => parts.join('')),
);

function items(key: Json, fields: Record<string, Json> = {}): Json {
  const action = oneOf('Add', 'Add', 'Add', 'Modify', 'Remove', 'Unset');
  const common = {
    if_missing: rarely(oneOf(true, null)),
    previous: rarely(orNull(texts)),
    value: orNull(texts),
  };
  return fc.array(object({ action, key }, { ...common, ...fields }), { maxLength: 1 });
}

const mountSpec = orNull(
  object(
    {},
    {
      fs_type: oneOf('', 'nfs', null),
      options: orNull(texts),
      read_only: oneOf(true, false, null),
      source: rarely(orNull(texts)),
    },
  ),
);

const mountFields = {
  cleared: rarely(oneOf([], ['read_only', 'options', 'options'], null)),
  previous_spec: mountSpec,
  spec: mountSpec,
};

const fileSpec = orNull(
  object(
    {},
    {
      before: rarely(oneOf('', 'a')),
      check: rarely(oneOf([], ['sshd', '%s'])),
      edit: rarely(oneOf('lines', 'attributes')),
      initial: rarely(oneOf(false, true)),
      drain: rarely(oneOf(false, true)),
      mode: oneOf(0o644, raw('-0'), raw('4.2e2'), null),
      owner: oneOf('', 'root:root', null),
      part: rarely(oneOf('')),
      reload: rarely(oneOf([], ['b.service', 'a.service', 'b.service'])),
      replaces: rarely(oneOf([])),
      run: rarely(oneOf([], ['true'])),
      template: oneOf(false, null),
      timeout: rarely(oneOf(0, raw('-0'), 5)),
      type: rarely(oneOf('directory', 'absent')),
    },
  ),
);

const delta = object(
  {},
  {
    files: items(oneOf('/etc/a'), {
      previous_spec: fileSpec,
      spec: fileSpec,
      value: oneOf(null, null, `sha256:${'0'.repeat(64)}`),
    }),
    gpu: items(oneOf(0, '0', 1, raw('-0'), raw('1.0'))),
    kernel: items(oneOf('vm.a', 'vm/a'), { spec: oneOf(null) }),
    mounts: items(oneOf('/data', '/data/'), mountFields),
    network: oneOf([]),
    packages: items(oneOf('vim')),
    services: items(oneOf('sshd', 'sshd.service')),
  },
);

const MANY_NODES = Array.from({ length: 40 }, (_, at) => `n${String(100 + at)}`);

const author = object(
  { principal: oneOf('ada'), principal_type: oneOf('Human'), role: oneOf('pact-platform-admin') },
  { reported_by: rarely(oneOf('n1')) },
);

const intent = object(
  {},
  {
    base: oneOf(0, raw('-0'), null),
    dirty: oneOf(true, false, null),
    edits: oneOf([], ['abcdef01']),
    site: texts,
  },
);

const entries = object(
  {
    author,
    entry_type: oneOf(
      'Commit',
      'Commit',
      'Commit',
      'Commit',
      'BootConfig',
      'Rollback',
      'DriftDetected',
      'ExecLog',
    ),
    scope: oneOf(
      'Global',
      { VCluster: 'ml' },
      { Node: 'n1' },
      { Nodes: ['n1', 'n2'] },
      { Nodes: MANY_NODES },
    ),
    state_delta: fc.oneof({ arbitrary: delta, weight: 9 }, oneOf(null, undefined)),
  },
  {
    emergency_reason: orNull(texts),
    expires: oneOf(null),
    hash: texts,
    intent: rarely(intent),
    message: orNull(texts),
    parent: oneOf(null, 0, raw('-0'), raw('0.0')),
    policy_ref: orNull(texts),
    sequence: oneOf(7),
    ttl_seconds: rarely(oneOf(900, raw('9e2'), 901, null)),
  },
);

/** The text of an entry, with white space, escapes or a repeated key. */
export const spellings: fc.Arbitrary<string> = fc
  .tuple(entries, fc.nat(1), fc.boolean(), fc.boolean())
  .map(([entry, indent, isEscaped, hasRepeat]) => {
    const text = JSON.stringify(entry, null, indent).replaceAll(/"raw ([-\d.e]+)"/gu, '$1');
    const escaped = isEscaped ? text.replace('"scope"', '"\\u0073cope"') : text;
    return hasRepeat ? `{"scope":"Global",${escaped.slice(1)}` : escaped;
  });
