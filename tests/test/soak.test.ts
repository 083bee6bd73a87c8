import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ROLES } from '../../packages/journal-auth/src/roles.ts';
import { root } from '../../scripts/lib/workspace.mjs';
import { FEATURES, scriptOf } from '../soak/generators/seed.ts';
import { plantedSources, PLANTS } from '../soak/plants.ts';
import { hiddenMarkers } from '../soak/promises/secrecy.ts';
import { kindOf, shorten } from '../soak/script.ts';

/** A method with any other name counts as one that changes state. */
const READING =
  /\/(?:(?:Get|List|Search|Preview|Describe|Explain|Inspect|Find)[A-Z]\w*|Diff|Evaluate|WhoAmI|StreamBootConfig|SubscribeConfigUpdates)$/u;
/** These use POST only because the question is long. */
const READING_ROUTES = ['reserved', 'declared'];
/** Members call these among themselves, when they get the other request. */
const CAUSED_BY: Readonly<Record<string, string>> = {
  'MemberService/ChangeRegistry': 'POST enroll',
  'MemberService/CheckHoldings': 'ClusterService/RemoveMember',
  'HardwareService/ShareFacts': 'POST report',
  'UpdateService/ShareInventories': 'POST updates',
};

const textsIn = (folder: string, ending: string): string =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .flatMap((name) => (name.endsWith(ending) ? readFileSync(join(root, folder, name), 'utf8') : []))
    .join('\n');

test('each method and route that changes state has a generator', () => {
  // The server refuses a method without a row.
  const methods = ROLES.flatMap(({ path }) =>
    path.startsWith('/pact.') && !READING.test(path) ? path.replace(/.*\./u, '') : [],
  );
  const texts = textsIn('apps/journal-server/src/server', '.ts') + textsIn('packages/fleet/src', '.ts');
  const routes = [...texts.matchAll(/POST \/boot\/(?:NODE\/)?([a-z-]+)/gu)].flatMap(([, name = '']) =>
    READING_ROUTES.includes(name) ? [] : `POST ${name}`,
  );
  const generated = Object.values(FEATURES).flatMap((feature) => feature.methods ?? []);
  expect(new Set(generated)).toEqual(new Set([...methods, ...routes].map((name) => CAUSED_BY[name] ?? name)));
});

// The test above trusts the list `methods` of each generator. This one reads the scripts.
test('the scripts have each kind of step, and each feature that is only an option', () => {
  const lines = Array.from({ length: 50 }, (_, at) => scriptOf(at + 1, 300)).flat();
  const kinds = lines.map((line) => /^call \S+ \S+\.(\S+)/u.exec(line)?.[1] ?? kindOf(line));
  const expected = [
    'start, write, burst, settle, pass, search, fetch, follow, certify, report, records, node-apply, node-commit',
    'leave, logins',
    'crash, stop, lag, heal, fill-disk, damage-member, replace, upgrade, member rebuild, member transfer',
    'backup, restore, damage-backup, repair-backup, snapshot, overlay rebuild, loki resend, reset-time, op record',
    'apply, rollback, promote, group set, group remove, policy set, policy approve, policy deny',
    'rollout pause, rollout resume, rollout abort, rollout acknowledge, rollout status, emergency start, emergency end',
    'secret encrypt, secret erase, certs issue, certs revoke, boot, diff, export, file get, history files, show, timeline',
    'node adopt, node assign, node decommission, node register, node remove, node reset, node set-state, node show, node status',
    'AuditService/RecordOperation, ConfigService/AppendEntry, NodeService/AssignNode, NodeService/ReportNodes',
    'EnrollmentService/AssignNode, EnrollmentService/MoveNode, EnrollmentService/UnassignNode',
    'EnrollmentService/RegisterNode, EnrollmentService/BatchRegisterNodes',
  ];
  const items = ['files', 'kernel', 'mounts', 'network', 'packages', 'services', 'users'];
  expect(new Set(kinds)).toEqual(
    new Set([
      ...expected.flatMap((row) => row.split(', ')),
      ...items.flatMap((item) => [`set ${item}`, `unset ${item}`]),
    ]),
  );
  const options =
    `planned --secret --template --ttl= --rollout= --group= $dir/large at-once stepwise last-release
    two_person_approval= required_rollout= enforcement_mode= audit_retention_days=`.split(/\s+/u);
  expect(options.filter((option) => !lines.some((line) => line.includes(option)))).toEqual([]);
});

test('a seed always gives the same script, and another seed gives another one', () => {
  expect(scriptOf(7, 100)).toEqual(scriptOf(7, 100));
  expect(scriptOf(7, 100)).not.toEqual(scriptOf(8, 100));
});

test.each([
  ['a kill of all three members after commits', /^start 3.*\nburst .*\nstop all SIGKILL/su],
  ['reports to a lagging member', /\nlag \d\n(?:(?!heal).*\n)*report /u],
  ['a rollout that fails on a real node with a secret', /--secret.*\nfollow n1 failing/su],
  ['a restore point in a damaged store', /\ndamage-backup chunks all.*\nbackup/su],
  ['a restore under running nodes', /\nrestore /u],
  ['a crash during a step', /\ncrash /u],
  ['a full disk', /\nfill-disk /u],
  ['a replacement of the only member with a key', /^start 1.*secret encrypt.*\nreplace /su],
  ['a removal of access', /\nleave /u],
  ['an upgrade', /\nupgrade /u],
])('the seeds of the long suite contain %s', (_what, steps) => {
  const [, seeds = '', length] =
    /long_soak.*? --seed (\S+) --steps (\d+)/su.exec(textsIn('.ci', 'tasks.sh')) ?? [];
  expect(seeds.split(',').some((seed) => steps.test(scriptOf(Number(seed), Number(length)).join('\n')))).toBe(
    true,
  );
});

test('the checks import nothing from the product', () => {
  expect(textsIn('tests/soak/promises', '.ts')).not.toMatch(
    /from '(?:@pact-journal|[./]*(?:apps|packages))\//u,
  );
});

test.each(Object.keys(PLANTS))('the plant %s fits the sources', (name) => {
  expect(plantedSources(name)).not.toEqual({});
});

test('the search finds a marker that is compressed and encoded', () => {
  const text = Buffer.from('password = meadow1234stone\n'.repeat(50));
  const json = (bytes: Buffer, encoding: BufferEncoding): Buffer =>
    Buffer.from(JSON.stringify({ data: bytes.toString(encoding) }));
  for (const packed of [
    json(text, 'hex'),
    gzipSync(text),
    zstdCompressSync(json(zstdCompressSync(text), 'base64')),
  ])
    expect(hiddenMarkers(Buffer.concat([Buffer.from('header\n'), packed, Buffer.from('\nrest')]))).toContain(
      'meadow1234stone',
    );
});

test('a script is shortened to the steps that its failure needs', async () => {
  const needed = ['ann@0 set kernel a 1 --global', 'pass 7'] as const;
  const script = scriptOf(3, 100).toSpliced(20, 0, needed[0]).toSpliced(70, 0, needed[1]);
  const attempt = (lines: readonly string[]) =>
    Promise.resolve(needed.every((line) => lines.includes(line)) ? lines : undefined);
  expect((await shorten(script, attempt, () => true)).slice(1)).toEqual([...needed, 'settle']);
});
