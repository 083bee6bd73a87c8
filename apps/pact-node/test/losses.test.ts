/** Which differences count against a rollout. */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withSigns } from '../src/apply/vital-signs.ts';
import { derivedItem, withDerived } from '../src/bundle/derived.ts';
import { SHADOW, USER } from '../src/kinds/accounts/items.ts';
import { readSigns, recordSigns } from '../src/signs/before.ts';
import { hostSign } from '../src/signs/lookups.ts';
import { CannotProbe } from '../src/signs/sign.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { bundleOf, file } from './engine/changes.ts';
import { folderWith } from './scratch.ts';

const BOB = 'files /etc/pact/users/bob';
const CHANGED = 'changed on the node';

function newHost(): Host {
  const host = { ...hostAt(folderWith({})), hasSystemd: true, isRoot: true };
  for (const folder of [host.state, host.run]) mkdirSync(folder, { recursive: true });
  return host;
}

/** Returns the message with which a new difference fails a rollout of /open/touched, or undefined. */
async function failureOf(name: string, detail: string): Promise<string | undefined> {
  const host = newHost();
  for (const [folder, mode] of Object.entries({ open: 0o777, sticky: 0o1777, closed: 0o755 })) {
    mkdirSync(`${host.root}/${folder}`);
    chmodSync(`${host.root}/${folder}`, mode);
    writeFileSync(`${host.root}/${folder}/file`, '');
  }
  const { header, ...rest } = withDerived(bundleOf(11, [file(name.slice('files '.length), '')]), [
    derivedItem(USER, BOB, 'bob', { account: 'bob', fields: {}, sysusersFile: undefined }),
    derivedItem(SHADOW, BOB, 'password', {
      user: 'bob',
      column: 'password',
      variable: 'v',
      sha256: undefined,
    }),
  ]);
  const rollout = { id: 10, healthySeconds: 30, names: new Set(['files /open/touched']) };
  const node = { host, bundle: { ...rest, header: { ...header, rollout } } };
  const origin = { since: 11, rollout: 10 };
  await recordSigns({}, node, {
    origin,
    changed: [],
    differing: [],
    takenBack: [],
    undoneRollout: undefined,
  });
  const outcome = {
    isPending: false,
    isSettling: false,
    hasOwnJobs: false,
    rolloutUnits: { started: [], named: [] },
  };
  const { differences } = await withSigns(
    node,
    { ...outcome, differences: [{ name, reason: { code: 'differs', detail } }] },
    { canWrite: true, undoes: undefined, accepts: [] },
  );
  expect(differences.map((each) => each.name)).toEqual([name]);
  return differences.find((each) => each.origin?.rollout === 10)?.reason.detail;
}

test.each([
  ['files /open/file', CHANGED],
  ['files /open/removed/file', CHANGED],
  [BOB, 'the user bob has the shell "/bin/sh"'],
  [BOB, 'the user bob has the comment "Bob"'],
  [BOB, 'the user bob has another password'],
])('what a user can change fails no unrelated rollout: %s, %s', async (name, detail) => {
  expect(await failureOf(name, detail)).toBeUndefined();
});

test.each([
  ['files /open/touched', CHANGED, 'item:/open/touched'],
  ['files /sticky/file', CHANGED, 'item:/sticky/file'],
  ['files /closed/a b', CHANGED, "'item:/closed/a?b'"],
  [BOB, 'the user bob is locked', 'item:/etc/pact/users/bob'],
])('any other difference fails it, and names the option that accepts it: %s', async (name, detail, value) => {
  expect(await failureOf(name, detail)).toBe(`${detail}; if you intend this, pass --accept-loss ${value}`);
});

test.each([
  ['the node is retired', '', 'Address=10.0.1.30/16', 'intended'],
  ['its address is still declared', '', 'Address=10.0.1.3/16', 'lost'],
  ['its name is misspelled', '10.0.1.3 cpu03\n', '', 'lost'],
])("the node's own name leaves /etc/hosts, and %s", async (_, hosts, network, state) => {
  const base = newHost();
  const path = `${base.root}/etc/hosts`;
  const getent = async () => ({
    status: readFileSync(path, 'utf8').includes('cpu003') ? 0 : 2,
    stdout: '',
    output: '',
  });
  const reading = {
    host: {
      ...base,
      kernel: { ...base.kernel, hostname: () => 'cpu003' },
      programs: { ...base.programs, run: getent },
    },
    bundle: bundleOf(11, [
      file('/etc/hostname', 'cpu003'),
      file('/etc/systemd/network/eth0.network', network),
    ]),
    changed: new Set(['file /etc/hosts']),
    timeoutMs: 1_000,
  };
  writeFileSync(path, '10.0.1.3 cpu003\n');
  const facts = (await hostSign.record({ ...reading })).get('cpu003');
  if (facts === undefined || facts instanceof CannotProbe)
    throw new Error('the node has no sign for its name');
  writeFileSync(path, hosts);
  expect(await hostSign.check({ ...reading }, 'cpu003', facts, ['cpu003'])).toMatchObject({ state });
});

test('a running node without systemd reports all signs as unknown, except the ignored ones', async () => {
  const { header, ...rest } = bundleOf(11);
  const ignoredSigns = ['unit', 'port', 'mount', 'user', 'group', 'host'];
  const { unchecked } = await withSigns(
    {
      host: { ...newHost(), isLive: true, hasSystemd: false },
      bundle: { ...rest, header: { ...header, ignoredSigns, rollout: { id: 10, healthySeconds: 30 } } },
    },
    {
      differences: [],
      isPending: false,
      isSettling: false,
      hasOwnJobs: false,
      rolloutUnits: { started: [], named: [] },
    },
    { canWrite: true, undoes: undefined, accepts: [] },
  );
  expect(unchecked).toEqual(
    ['login', 'sudo'].map((check) => ({ check, reason: 'the node does not run systemd' })),
  );
});

test('a required sign that the node does not have is unknown', async () => {
  const having = (...subjects: string[]) => ({
    ...hostSign,
    record: () => Promise.resolve(new Map(subjects.map((each) => [each, true]))),
  });
  const { header, ...rest } = bundleOf(1);
  const requiredChecks = ['mount', 'mount:/home', 'mount:/typo', 'sudo', 'observer:job', 'health'];
  const node = { host: newHost(), bundle: { ...rest, header: { ...header, requiredChecks } } };
  const { unchecked } = await readSigns({ mount: having('/home'), sudo: having() }, node);
  expect(Object.keys(unchecked)).toEqual(['mount:/typo', 'sudo']);
});
