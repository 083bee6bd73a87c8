/** A removal of access stays open until it is in effect, or until a person acknowledges it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { restoreFrom } from '@pact-journal/journal-state/testing';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import {
  client,
  completeAll,
  entryOf,
  journal,
  newest,
  open,
  pact,
  startJournal,
} from '../../intent/requests.ts';
import { answer, apply, finish } from '../../outcomes/site.ts';

const KEYS = '/etc/ssh/authorized_keys/root';
const SUDO = '/etc/sudoers.d/lab';
const LOCK = 'set users guest --locked --vcluster a';
const LOGIN = ['the login of guest'];

/** Returns the access that `status` reports as not removed. */
async function notRemoved() {
  await answer();
  const { changes } = await client.changes.rollouts.overview();
  return changes.flatMap(({ restores_access = [] }) => restores_access);
}

function setFile(path: string, text: string, flags = '', status = 0) {
  const folder = mkdtempSync(join(tmpdir(), 'pact-removal-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'file'), `${text}\n`);
  const secrecy = flags.includes('--secret') ? '' : '--no-secret';
  return pact(`set files ${path} --from ${join(folder, 'file')} ${secrecy} --vcluster a ${flags}`, status);
}

const key = (name: string, options = '') => `${options}ssh-ed25519 AAAA${name} ${name}@example.org`;

beforeEach(async () => {
  await startJournal();
  await pact('set users guest --uid 2001 --groups sudo --vcluster a --now');
});

describe.each([
  ['a revert', () => finish('undo')],
  ['an abort', () => pact('rollout abort')],
  ['a replacement', () => pact('set users guest --no-locked --vcluster a --now')],
])('a lock that ends with %s', (_, end) => {
  let id: number;
  beforeEach(async () => {
    await pact(LOCK);
    [id = -1] = open();
    expect(await notRemoved()).toEqual([]);
    await end();
  });

  test('stays open for more than 30 days, and while a second attempt runs', async () => {
    await journal.pass(100 * 24 * 60);
    await pact('set users guest --shell /bin/sh --vcluster a --now');
    expect(await notRemoved()).toEqual(LOGIN);
    expect(await pact('log --changes')).toContain('this access was not removed: the login of guest');
    await pact(LOCK);
    await pact('rollout abort');
    expect(await notRemoved()).toEqual([...LOGIN, ...LOGIN]);
  });

  test('ends with the lock, and does not return with a later unlock', async () => {
    await pact(`${LOCK} --now`);
    await pact('set users guest --no-locked --vcluster a --now');
    expect(await notRemoved()).toEqual([]);
  });

  test('does not end with a temporary lock', async () => {
    await pact(`${LOCK} --ttl 1h --now`);
    await journal.pass(61);
    expect(await notRemoved()).toEqual(LOGIN);
  });

  test('ends with an acknowledgement', async () => {
    await pact(`rollout acknowledge ${id}`);
    expect(await answer()).toBe('');
  });
});

test.each([
  ['expires', () => journal.pass(8 * 24 * 60)],
  ['is denied', () => pact(`policy deny ${newest()} --author bob`)],
])('a request for a lock stays open after it %s', async (_, end) => {
  await pact('policy set a --set two_person_approval=true');
  await pact(LOCK);
  expect(await notRemoved()).toEqual([]);
  await end();
  await journal.pass(40 * 24 * 60);
  expect(await notRemoved()).toEqual(LOGIN);
});

test('a lasting lock that follows a temporary one stays open after its revert', async () => {
  await pact(`${LOCK} --ttl 1h --now`);
  await apply(
    '[vclusters.a]\nusers.guest = { uid = 2001, groups = ["sudo"], locked = true }\nkernel.vm.t = 1',
  );
  await finish('undo');
  await journal.pass(61);
  expect(await notRemoved()).toEqual(LOGIN);
});

test('a reverted temporary lock is open only until its TTL ends', async () => {
  await pact(`${LOCK} --ttl 1h`);
  await finish('undo');
  expect(await notRemoved()).toEqual(LOGIN);
  await journal.pass(61);
  expect((await client.changes.rollouts.overview()).changes[0]?.restores_access).toBeUndefined();
});

test('a narrower copy of the account keeps a committed lock open', async () => {
  await pact('set users guest --shell /bin/sh --node n1 --now');
  await pact(`${LOCK} --now`);
  expect(await notRemoved()).toEqual(LOGIN);
  await pact('set users guest --locked --node n1 --now');
  expect(await notRemoved()).toEqual([]);
});

test('a node that waits for its jobs keeps a committed lock open', async () => {
  await pact(`${LOCK} --drain`);
  const [id = -1] = open();
  await journal.step(id, 'enlist', ['n1', 'n2']);
  await journal.step(id, 'invite', ['n2']);
  await finish('complete');
  expect(await notRemoved()).toEqual(LOGIN);
  await pact(`rollout status ${id} --wait`, 1);
  await journal.step(id, 'wave', ['n2']);
  expect(await notRemoved()).toEqual([]);
});

describe('a change of another field', () => {
  test.each([
    [LOCK, 'set users guest --shell /bin/sh --ttl 1h --vcluster a --now'],
    [`${LOCK} --ttl 2h`, 'set users guest --shell /bin/sh --vcluster a --now'],
    [LOCK, 'set users guest --shell /bin/sh --ttl 1h --vcluster a'],
  ])('cannot drop "%s" with "%s"', async (waiting, newer) => {
    await pact(waiting);
    const before = open();
    expect(await pact(newer, 4)).toContain('would drop other fields of users guest');
    expect(open()).toEqual(before);
  });

  test('never holds up a lock', async () => {
    await pact('set users guest --shell /bin/sh --ttl 1h --vcluster a');
    await pact(`${LOCK} --now`);
  });
});

describe('the removal of a key', () => {
  beforeEach(() => setFile(KEYS, `${key('ada')}\n${key('leaver')}`, '--now'));

  test('is handed over to a newer rollout, and open again after its abort', async () => {
    await setFile(KEYS, key('ada'));
    await setFile(KEYS, `${key('ada')}\n${key('bob')}`);
    expect(await notRemoved()).toEqual([]);
    await pact('rollout abort');
    expect(await notRemoved()).toContain(`a line of ${KEYS}`);
  });

  test('stays open if the key only gets another comment or option', async () => {
    await setFile(KEYS, key('ada'));
    await setFile(KEYS, `${key('ada')}\n${key('leaver', 'no-pty ')} renamed`, '--now');
    expect(await notRemoved()).toEqual([`a line of ${KEYS}`]);
  });

  test('stays open if a newer change takes it out of a change that is committed', async () => {
    await apply(
      `[vclusters.a.files]\n"${KEYS}" = { content = "${key('ada')}", secret = false }\n"/etc/issue" = { content = "x" }`,
    );
    const [id = -1] = open();
    await setFile(KEYS, `${key('leaver')}\n${key('bob')}`, '--now');
    expect(await notRemoved()).toEqual([`a line of ${KEYS}`]);
    await completeAll();
    expect(await pact(`rollout status ${id} --wait`, 1)).toContain('this access was not removed');
    for (const line of ['log --changes', `show ${id}`])
      expect(await pact(line)).toContain(`replaced, and never committed: files ${KEYS} (vcluster a)`);
    await pact(`rollout acknowledge ${id}`);
    await pact(`rollout status ${id} --wait`);
    expect(await notRemoved()).toEqual([]);
  });

  test('is reported as uncertain if the file is secret', async () => {
    await setFile(KEYS, key('ada'), '--secret');
    await pact('rollout abort');
    expect(await notRemoved()).toEqual([`perhaps a line of the secret file ${KEYS}`]);
  });
});

test.each([
  ['keeper,leaver,student ALL=(ALL) ALL', true],
  ['keeper ALL=(ALL) ALL\nleaver ALL = (root) NOPASSWD: ALL', true],
  ['keeper, \\\n leaver ALL=(ALL) ALL', true],
  ['keeper,student ALL=(ALL) ALL', false],
  ['keeper ALL=(ALL) ALL\n# leaver ALL=(ALL) ALL', false],
])('after the sudoers file %j, the removal of a user is open: %s', async (text, isOpen) => {
  await setFile(SUDO, 'keeper,leaver ALL=(ALL) ALL', '--now');
  await setFile(SUDO, 'keeper ALL=(ALL) ALL');
  await finish('undo');
  await setFile(SUDO, text, '--now');
  expect(await notRemoved()).toEqual(isOpen ? [`a line of ${SUDO}`] : []);
});

test.each([
  ['--groups users', 'guest in group sudo'],
  ['--shell /usr/sbin/nologin', 'the shell of guest'],
  ['--absent', 'the login of guest'],
])('an aborted "%s" stays open', async (flags, words) => {
  await pact(`set users guest ${flags} --vcluster a`);
  await pact('rollout abort');
  expect(await notRemoved()).toEqual([words]);
});

test('no number of later entries ends a removal, or its acknowledgement', async () => {
  for (const user of ['guest', 'ada']) {
    await pact(`set users ${user} --locked --vcluster a`);
    await pact('rollout abort');
  }
  await pact(`rollout acknowledge ${Number(newest()) - 1}`);
  const time = new Date().toISOString();
  for (let value = 0; value < 10_001; value += 1)
    for (const entry of [
      entryOf(String(value)),
      { ...entryOf(''), entry_type: 'PolicyUpdate' as const, state_delta: null },
    ])
      journal.state.apply({ time, rules: RULES_NEWEST, command: { type: 'AppendEntry', entry } });
  expect(await notRemoved()).toEqual(LOGIN);
});

test.each([
  [`set files ${KEYS} --line kept --replaces leaver --part p`, `a line that the image has in ${KEYS}#p`],
  [`set files ${KEYS} --absent`, `a line that the image has in ${KEYS}`],
])('an aborted "%s" stays open until it is committed', async (line, words) => {
  await pact(`${line} --vcluster a`);
  await pact('rollout abort');
  expect(await notRemoved()).toEqual([words]);
  await pact(`${line} --vcluster a --now`);
  expect(await notRemoved()).toEqual([]);
});

test('the removal of a rule from a part of sudoers stays open', async () => {
  const part = (users: string) => `[vclusters.a.files."/etc/sudoers#p"]\nlines = ["${users} ALL=(ALL) ALL"]`;
  await apply(part('keeper,leaver'), '--now');
  await apply(part('keeper'));
  await pact('rollout abort');
  expect(await notRemoved()).toEqual(['a line of /etc/sudoers#p']);
});

test.each([
  ['ops ALL=(root) /bin/a, /bin/b', []],
  ['ops ALL=(ALL) NOPASSWD: ALL', []],
  ['ops ALL=(root) /bin/a -x', [`a line of ${SUDO}`]],
  ['ops ALL=(root) /bin/a, !/bin/a -x', [`a line of ${SUDO}`]],
  ['ops ALL=(backup) /bin/a', [`a line of ${SUDO}`]],
])('the aborted rule "%s" leaves %j open', async (rule, access) => {
  await setFile(SUDO, 'ops ALL=(root) /bin/a', '--now');
  await setFile(SUDO, rule);
  await pact('rollout abort');
  expect(await notRemoved()).toEqual(access);
});

test.each([
  ['edits a narrower copy that keeps the user', 'keeper,leaver', [`a line of ${SUDO}`]],
  ['moves the user to a narrower scope', 'keeper', []],
])('a change that %s', async (_, narrower, access) => {
  const rule = (scope: string, users: string, more = '') =>
    `[${scope}.files."${SUDO}"]\ncontent = "${users} ALL=(ALL) ALL${more}"\nsecret = false\n`;
  await apply(rule('global', 'keeper,leaver') + rule('vclusters.a', narrower), '--now');
  await apply(rule('global', 'keeper') + rule('vclusters.a', 'keeper,leaver', '\\n# note'), '--now');
  expect(await notRemoved()).toEqual(access);
});

test('a membership ends only if neither the user nor the group declares it', async () => {
  await pact('set unix_groups sudo --members guest,ada --vcluster a --now');
  await pact('set unix_groups sudo --members ada --vcluster a --now');
  expect(await notRemoved()).toEqual(['guest in group sudo']);
  await pact('set users guest --groups users --vcluster a --now');
  expect(await notRemoved()).toEqual([]);
});

test('a repeated lock fails its wait like the first one', async () => {
  await pact('set users guest --shell /bin/sh --node n1 --now');
  await pact(`${LOCK} --now`);
  await pact(`${LOCK} --comment again`);
  expect(await pact(`rollout status ${await finish('complete')} --wait`, 1)).toContain('the login of guest');
});

test('a site fails its wait while one of its earlier changes has an open removal', async () => {
  await apply('[vclusters.a]\nusers.guest = { uid = 2001, locked = true }');
  await pact('rollout abort');
  const waiting = apply('[vclusters.a]\nkernel.vm.t = 1', '--wait', 's', 1);
  await expect.poll(open).toHaveLength(1);
  await finish('complete');
  expect(await waiting).toContain('of this site has not removed this access: the login of guest');
});

describe('a restore', () => {
  /** Returns the notes for a restore to the present state, after these commands. */
  async function notesAfter(...lines: readonly string[]) {
    const earlier = restoreFrom(journal.state.snapshot());
    for (const line of lines) await pact(line);
    return journal.state.audit.accessRemovedSince(earlier.audit);
  }

  test.each([
    [[`${LOCK} --now`], LOGIN],
    [[LOCK], LOGIN],
    [[LOCK, 'rollout abort'], LOGIN],
    [['unset users guest --vcluster a --now'], LOGIN],
    [['set users guest --locked --node n1 --now'], LOGIN],
    [['set users guest --groups users --vcluster a --now'], ['guest in group sudo']],
    [[`${LOCK} --now`, 'set users guest --no-locked --vcluster a --now'], []],
    [['set users other --uid 2002 --vcluster a --now'], []],
  ])('takes back %j', async (lines, access) => {
    expect((await notesAfter(...lines)).flatMap((note) => note.access)).toEqual(access);
  });

  test.each([() => `${LOCK} --now`, () => `rollout acknowledge ${newest()}`])(
    'leaves the lock open until it is repeated or acknowledged: %#',
    async (line) => {
      const notes = await notesAfter(`${LOCK} --now`);
      await pact('set users guest --no-locked --vcluster a --now');
      for (const { entry } of notes) await journal.submit({ type: 'AppendEntry', entry });
      expect(await notRemoved()).toEqual(LOGIN);
      expect(await pact('status')).toContain('a restore has given access back');
      await pact(line());
      expect(await answer()).toBe('');
    },
  );
});
