/** What the node makes of journald's lines. `pnpm test:long cluster` has the real programs. */
import { rmSync, writeFileSync } from 'node:fs';
import { parseActivityBatch, type NodeActivity } from '@pact-journal/journal-state/internal/history';
import { parseItem } from '@pact-journal/boot-files/internal/protocol';
import { expect, it } from 'vitest';
import type { Bundle } from '../src/bundle/bundle.ts';
import { readsBashrc } from '../src/sessions/callers.ts';
import { RecordOutbox } from '../src/sessions/outbox.ts';
import { ownersIn, People } from '../src/sessions/people.ts';
import { parseLine } from '../src/sessions/system-log.ts';
import { Tracker } from '../src/sessions/tracker.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

const login = (account: string, port: number, proof = ''): object => ({
  _TRANSPORT: 'syslog',
  _EXE: '/usr/lib/openssh/sshd-session',
  _PID: String(port),
  MESSAGE: `Accepted publickey for ${account} from ::1 port ${String(port)} ssh2: ${proof}`,
});
const note = (_UID: string, PACT_NOTE: string): object => ({ _TRANSPORT: 'journal', _UID, PACT_NOTE });

async function recordsOf(...lines: readonly object[]): Promise<readonly string[]> {
  const records: NodeActivity[] = [];
  const people = new People(hostAt(''));
  people.recordedId = (account) => Promise.resolve({ root: '0', dave: '1000', daemon: '1' }[account]);
  const log = lines.map((line) => parseLine(JSON.stringify({ __REALTIME_TIMESTAMP: '1000000', ...line })));
  const tracker = new Tracker(
    [],
    people,
    (record) => records.push(record),
    (line) => Promise.resolve(log.slice(log.indexOf(line)).filter(({ source }) => source === 'sshd')),
    hostAt('').startedMs,
  );
  for (const line of log) await tracker.read(line);
  tracker.release(Infinity);
  return records.map(({ type, person, detail, exit_code }) =>
    [type, person, type === 'login' ? '' : detail, exit_code].filter(Boolean).join(' '),
  );
}

it('lets a recorded user write only under the own name', async () => {
  expect(
    await recordsOf(
      login('root', 1, String.raw`ED25519-CERT SHA256:a ID zo\303\253 (serial 1) CA ED25519 SHA256:b`),
      login('dave', 2, 'ED25519-CERT SHA256:a ID alice (serial 1) CA ED25519 SHA256:b'),
      login('erin', 3),
      { ...login('root', 4), _EXE: '/usr/bin/su' },
      note('0', 'command 10 ::1_1 0 2 id.'),
      note('1000', 'exit 10 0 5 0 .'),
      note('1000', 'command 11 ::1_1 0 6 forged.'),
      note('1000', 'sudo 12 ::1_2 alice 6 forged.'),
      note('1001', 'command 13 ::1_2 0 6 forged.'),
      note('1000', 'command 14 ::1_2 0 3 own.'),
    ),
  ).toEqual(['login zoë', 'login dave (alice)', 'command zoë id', 'command dave (alice) own']);
});

it('names the person of a command that journald has stored before its login', async () => {
  const proof = 'ED25519-CERT SHA256:a ID alice (serial 1) CA ED25519 SHA256:b';
  expect(
    await recordsOf(
      note('0', 'sudo 10 ::1_1 root 4 sudo.'),
      note('1000', 'command 11 ::1_2 0 2 id.'),
      note('1000', 'exit 11 0 3 0 .'),
      login('root', 1, proof),
      login('dave', 2, proof),
    ),
  ).toEqual(['login alice', 'sudo alice sudo', 'login dave (alice)', 'command dave (alice) id 3']);
});

it('shows a gap for an account whose shell records no commands', async () => {
  expect(await recordsOf(login('daemon', 1))).toEqual([
    'login daemon',
    expect.stringMatching(/^gap ssh commands of daemon are not recorded/u),
  ]);
});

it('hides a password that the cut has left without its closing quote', async () => {
  const [record] = await recordsOf(note('0', `command 1 0 0 9000 ${'x'.repeat(3_780)} --password="hunter2.`));
  expect(record).toMatch(/^command root \[shortened from 9000 bytes\] x+…$/u);
});

it("records journald's rate limit as a gap if it can concern sessions", async () => {
  const lines = ['ssh', 'slurmd'].map((unit) => ({
    _TRANSPORT: 'driver',
    MESSAGE: `Suppressed 9 messages from ${unit}.service`,
  }));
  expect(await recordsOf(...lines)).toEqual([expect.stringMatching(/^gap .* 9 messages from ssh/u)]);
});

it('records a stop of journald as a gap, except during a boot or a shutdown', async () => {
  const [stop = {}, start = {}] = ['stopped', 'started'].map((word) => ({
    _TRANSPORT: 'driver',
    MESSAGE: `Journal ${word}`,
  }));
  expect(
    await recordsOf(stop, start, login('root', 1), stop, start, stop, { ...start, _BOOT_ID: 'next' }),
  ).toEqual(['login root', expect.stringMatching(/^gap .* journald was stopped/u)]);
});

it('records sudo once if PAM runs the script twice', async () => {
  const [start, end] = [note('0', 'sudo 7 0 dave 4 sudo.'), note('0', 'sudo-end 7 0 0 0 .')];
  expect(await recordsOf(start, start, end, end, start)).toEqual(['sudo dave sudo', 'sudo dave sudo']);
});

it('prefers the declared user of a key to its comment', () => {
  const files = {
    '/etc/ssh/authorized_keys/root':
      'ssh-rsa AAAAaaaa laptop\nfrom="a b" ssh-rsa AAAAbbbb Bob B.\r\n# ssh-rsa AAAAcccc old\nssh-rsa AAAAdddd\n',
    '/etc/pact/users/alice': '{"ssh_keys":["ssh-rsa AAAAaaaa other"]}',
    '/etc/pact/users/root': '{"ssh_keys":["ssh-rsa AAAAeeee carol"]}',
    '/etc/pact/users/slurm': '{}',
  };
  const bundle: Pick<Bundle, 'items' | 'contents'> = {
    items: Object.keys(files).map((path) =>
      parseItem([path, 'file', `files ${path}`, '', path, `#${path}`].join('\u001F')),
    ),
    contents: new Map(Object.entries(files).map(([path, text]) => [`#${path}`, Buffer.from(text)])),
  };
  expect([...ownersIn(bundle).values()]).toEqual(['alice', 'Bob B.', 'carol']);
});

const aHost = (): Host => hostAt(folderWith({ 'etc/pact/state/bundle': '', 'run/pact-node/lock': '' }));
const COMMAND = { type: 'command', at: '2026-01-01T00:00:00.000Z', detail: '\u001B'.repeat(3_800) } as const;

it('repeats an unconfirmed batch after a crash, and counts what it drops', () => {
  const host = aHost();
  const crashed = new RecordOutbox(host, 'n1');
  for (let count = 0; count < 200; count += 1) crashed.add(COMMAND);
  const unconfirmed = crashed.nextBatch();
  expect(new RecordOutbox(host, 'clone').isEmpty).toBe(true);
  const outbox = new RecordOutbox(host, 'n1');
  expect(outbox.nextBatch()).toEqual(unconfirmed);
  const sent: NodeActivity[] = [];
  for (; !outbox.isEmpty; outbox.stored.batch = undefined)
    sent.push(...parseActivityBatch({ ...outbox.nextBatch(), node_id: 'n1' }, '').records);
  expect(sent.pop()?.detail).toContain(`${String(200 - sent.length)} records until`);
});

it.each(['', '{"format":1', 'null', undefined])('records a gap if its file becomes %j', (text) => {
  const host = aHost();
  new RecordOutbox(host, 'n1').save();
  if (text === undefined) rmSync(`${host.state}/sessions.json`);
  else writeFileSync(`${host.state}/sessions.json`, text);
  expect(new RecordOutbox(host, 'n1').nextBatch()?.records).toMatchObject([{ type: 'gap' }]);
});

it.each([
  ['# return\nif [ -f /etc/bashrc ]; then\n  . /etc/bashrc\nfi\n', true],
  ['[ -z "$PS1" ] && return\n. /etc/bashrc\n', false],
  ['# . /etc/bashrc\n', false],
  [undefined, false],
])("RHEL's bash reads /etc/bashrc with the ~/.bashrc %j: %s", (text, isRead) => {
  expect(readsBashrc(folderWith(text === undefined ? {} : { '.bashrc': text }))).toBe(isRead);
});
