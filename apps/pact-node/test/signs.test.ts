import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, test } from 'vitest';
import type { Bundle } from '../src/bundle/bundle.ts';
import { avoids } from '../src/signs/access-files.ts';
import {
  hasExpired,
  isAboutAccess,
  likelyAdministrators,
  namedInSudoers,
} from '../src/signs/administrators.ts';
import { checkSigns } from '../src/signs/after.ts';
import { recordSigns, type ChangeAhead } from '../src/signs/before.ts';
import { endsShells } from '../src/signs/ssh/login.ts';
import { copyOfStack } from '../src/signs/pam.ts';
import {
  CannotProbe,
  INTENDED,
  lost,
  NO_ANSWER,
  STARTING,
  type Loss,
  type SignReading,
  type SignTable,
} from '../src/signs/sign.ts';
import { hasTraceOf, isOnlyRoots, keysIn } from '../src/signs/ssh/keys.ts';
import { sudoSign } from '../src/signs/sudo.ts';
import { hostAt, type Host } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

function write(root: string, files: Readonly<Record<string, string>>, mode = 0o644): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text, { mode });
  }
}

/** A node with one kind of sign. Its subjects work unless they have a loss. */
class ModelNode {
  readonly subjects = new Map<string, Loss | undefined>([['a', undefined]]);
  readonly host: Host;
  seconds = 1_000;
  checks = 0;
  #header: Partial<BundleHeader> = {};
  readonly #table: SignTable = {
    unit: {
      stamp: () => JSON.stringify([...this.subjects]),
      words: (subject) => [`${subject} ran`, 'does not'],
      record: () => Promise.resolve(new Map([...this.subjects].filter(([, loss]) => loss === undefined))),
      check: (_, subject) => {
        this.checks += 1;
        return Promise.resolve(this.subjects.get(subject));
      },
    },
  };

  constructor() {
    const host = hostAt(folderWith({}));
    for (const folder of [host.state, host.run]) mkdirSync(folder, { recursive: true });
    this.host = {
      ...host,
      clock: { ...host.clock, uptime: () => this.seconds, sleep: () => Promise.resolve() },
    };
  }

  get #node(): { readonly host: Host; readonly bundle: Bundle } {
    return {
      host: this.host,
      bundle: { header: this.#header as BundleHeader, items: [], contents: new Map() },
    };
  }

  /** Returns the losses after the change. */
  async change(
    header: Partial<BundleHeader> & { readonly sequence: number },
    effects: Readonly<Record<string, Loss | undefined>>,
    { takenBack = [], undoneRollout }: Partial<ChangeAhead> = {},
  ): Promise<readonly string[]> {
    this.#header = header;
    const origin = {
      since: header.sequence,
      rollout: header.rollout?.id,
      undoes: undoneRollout ?? takenBack[0],
    };
    await recordSigns(this.#table, this.#node, {
      origin,
      changed: [],
      differing: [],
      takenBack,
      undoneRollout,
    });
    return this.look(effects, { undoes: undoneRollout });
  }

  async look(
    effects: Readonly<Record<string, Loss | undefined>> = {},
    {
      undoes,
      accepts = [],
    }: { readonly undoes?: number | undefined; readonly accepts?: readonly string[] } = {},
  ): Promise<readonly string[]> {
    for (const [subject, loss] of Object.entries(effects)) this.subjects.set(subject, loss);
    const verdict = await checkSigns(this.#table, this.#node, { canWrite: true, undoes, accepts });
    return (verdict?.missing ?? []).map(
      ({ name, origin, sentence }) =>
        `${name} ${sentence ? 'lost' : 'starts'} by ${String(origin.rollout ?? origin.since)}`,
    );
  }
}

const BROKEN = lost('broken');
const WAVE = { sequence: 11, rollout: { id: 10, healthySeconds: 30 } };

describe('vital signs', () => {
  test('a loss belongs to its change until the sign is back, and a node that waits reads nothing', async () => {
    const node = new ModelNode();
    expect(await node.change({ sequence: 5 }, { a: BROKEN })).toEqual(['unit:a lost by 5']);
    expect(await node.change({ sequence: 6 }, {})).toEqual(['unit:a lost by 5']);
    expect(await node.look({ a: undefined })).toEqual([]);
    node.checks = 0;
    expect([await node.look({ a: BROKEN }), node.checks]).toEqual([[], 0]);
  });

  test('what was broken before, and what the change declares, is no loss', async () => {
    const node = new ModelNode();
    node.subjects.set('old', BROKEN);
    expect(await node.change({ sequence: 5 }, { a: INTENDED })).toEqual([]);
  });

  test('an undo counts only when the sign is back', async () => {
    const node = new ModelNode();
    expect(await node.change(WAVE, { a: BROKEN })).toEqual(['unit:a lost by 10']);
    expect(await node.change({ sequence: 12 }, {}, { undoneRollout: 10 })).toEqual(['unit:a lost by 12']);
    expect(await node.look({ a: undefined })).toEqual([]);
  });

  test('the healthy time begins after a slow start, and a commit during it hides no loss of the wave', async () => {
    const node = new ModelNode();
    expect(await node.change(WAVE, { a: STARTING })).toEqual(['unit:a starts by 10']);
    node.seconds += 100;
    expect(await node.look({ a: undefined })).toEqual([]);
    node.seconds += 20;
    expect(await node.change({ ...WAVE, sequence: 12 }, {})).toEqual([]);
    expect(await node.look({ a: BROKEN })).toEqual(['unit:a lost by 10']);
  });

  test('an outage elsewhere counts only right after the change', async () => {
    const node = new ModelNode();
    node.subjects.set('b', undefined);
    expect(await node.change(WAVE, { a: NO_ANSWER })).toEqual(['unit:a lost by 10']);
    expect(await node.look({ b: NO_ANSWER })).toEqual(['unit:a lost by 10']);
  });

  test('a loss that a user can cause counts only right after the change', async () => {
    const node = new ModelNode();
    const loss = { ...BROKEN, canUserCause: true };
    node.subjects.set('b', undefined);
    expect(await node.change(WAVE, { a: loss })).toEqual(['unit:a lost by 10']);
    expect(await node.look({ b: loss })).toEqual(['unit:a lost by 10']);
  });

  test('an acceptance is for one change, and a policy for all', async () => {
    const node = new ModelNode();
    expect(await node.change({ sequence: 5, acceptedLosses: ['unit:a'] }, { a: BROKEN })).toEqual([]);
    node.subjects.set('a', undefined);
    expect(await node.change({ sequence: 6, acceptedLosses: ['unit:b'] }, { a: BROKEN })).toEqual([
      'unit:a lost by 6',
    ]);
    expect(await node.look({}, { accepts: ['unit'] })).toEqual([]);
    node.subjects.set('a', undefined);
    expect(await node.change({ sequence: 7, ignoredSigns: ['unit'] }, { a: BROKEN })).toEqual([]);
  });

  test('a way back can take away only what its change has brought', async () => {
    const node = new ModelNode();
    await node.change({ sequence: 5 }, { b: undefined });
    await node.change({ sequence: 6 }, {});
    expect(await node.change({ sequence: 7 }, { a: BROKEN, b: BROKEN }, { takenBack: [5] })).toEqual([
      'unit:a lost by 7',
    ]);
  });

  test('before the reboot of a wave, only a loss that no reboot can end counts', async () => {
    const node = new ModelNode();
    node.subjects.set('b', undefined);
    write(node.host.root, { '/proc/sys/kernel/random/boot_id': 'abc' });
    const header = { ...WAVE, reboot: { id: 10, phase: 'forward', boot: 'abc' } };
    expect(await node.change(header, { a: BROKEN, b: { ...BROKEN, outlastsReboot: true } })).toEqual([
      'unit:b lost by 10',
    ]);
  });

  test('the signs outlast the reboot of a wave, and have time to come back', async () => {
    const node = new ModelNode();
    await node.change(WAVE, {});
    write(node.host.root, { '/proc/sys/kernel/random/boot_id': 'abc' });
    node.seconds = 10;
    expect(await node.look({ a: BROKEN })).toEqual(['unit:a starts by 10']);
    node.seconds = 200;
    expect(await node.look()).toEqual(['unit:a lost by 10']);
  });
});

test('a wave names the signs whose probe fails before the change, or cannot run after it', async () => {
  const sign = {
    stamp: () => '',
    words: () => ['', ''] as const,
    check: () => Promise.reject(new CannotProbe('no room')),
  };
  const subjects = new Map<string, unknown>([
    ['ada', new CannotProbe('refused')],
    ['ignored', new CannotProbe('refused')],
    ['root', true],
  ]);
  const table: SignTable = {
    sudo: { ...sign, record: () => Promise.resolve(subjects) },
    login: { ...sign, record: () => Promise.reject(new CannotProbe('the node has no ssh')) },
  };
  const header = { ...WAVE, ignoredSigns: ['sudo:ignored'] } as unknown as BundleHeader;
  const node = { host: new ModelNode().host, bundle: { header, items: [], contents: new Map() } };
  await recordSigns(table, node, {
    origin: { since: 11, rollout: 10 },
    changed: [],
    differing: [],
    takenBack: [],
    undoneRollout: undefined,
  });
  for (const look of ['first', 'second'])
    expect(
      await checkSigns(table, node, { canWrite: true, undoes: undefined, accepts: [] }),
      look,
    ).toMatchObject({
      missing: [],
      unchecked: [
        { check: 'login', reason: 'the node has no ssh' },
        { check: 'sudo:ada', reason: 'refused' },
        { check: 'sudo:root', reason: 'no room' },
      ],
    });
});

const stackIn = (root: string) => copyOfStack({ host: hostAt(root) }, { service: 'sshd', user: 'ada' }).files;

test('the copy of a PAM stack keeps its mistakes, and runs no module with effects', () => {
  const root = folderWith({});
  const modules = ['unix', 'faillock', 'exec', 'access'].map((name) => [
    `/usr/lib64/security/pam_${name}.so`,
    '',
  ]);
  write(root, {
    ...(Object.fromEntries(modules) as Record<string, string>),
    '/etc/pam.d/su': 'auth required pam_unix.so\n',
    '/etc/pam.d/other': '@include cmmon\nauth required pam_faillock.so\n',
    '/etc/pam.d/sshd':
      '@include common\n@include comon\nsession optional pam_exec.so quiet log=/x /bin/notify seteuid\nsession required /nfs/pam_own.so a\n',
    '/etc/pam.d/common':
      'auth [success=1 default=ignore] pam_unix.so\naccount required pam_unix.so\n-account required pam_faillock.so\naccount required pam_acess.so\n',
  });
  expect(Object.fromEntries(stackIn(root))).toEqual({
    other: '@include cmmon\nauth required pam_permit.so\n',
    sshd: '@include common\n@include comon\nsession optional pam_exec.so quiet /usr/bin/test -x /bin/notify\nsession required pam_exec.so quiet /usr/bin/test -e /nfs/pam_own.so\n',
    common:
      'auth [success=1 default=ignore] pam_permit.so\naccount required pam_unix.so\n-account required pam_permit.so\naccount required pam_acess.so\n',
  });
});

test('a PAM stack that includes a missing path is probed, and one that includes a foreign file is not', () => {
  const root = folderWith({});
  const sshd = '@include /etc/pamd/common\naccount include comm/on\n';
  write(root, { '/etc/pam.d/sshd': sshd });
  expect(Object.fromEntries(stackIn(root))).toEqual({ sshd, other: '' });
  write(root, { '/etc/pamd/common': 'auth required pam_faillock.so\n' });
  expect(() => stackIn(root)).toThrow('includes /etc/pamd/common');
});

test('a forced command ends shells if it is sftp or does not exist', () => {
  const commands = ['internal-sftp -R', '/bin/hs -l', '/bin/sh -l', '/bin/sh;', 'wrapper', 'none', ''];
  expect(commands.filter((command) => endsShells({ host: hostAt('') }, command))).toEqual([
    'internal-sftp -R',
    '/bin/hs -l',
  ]);
});

test('any file but a banner can be about access', () => {
  const paths = [
    'zsh/zshenv',
    'zprofile',
    'csh.login',
    'fish/config.fish',
    'default/ssh',
    'authselect/password-auth',
    'motd',
  ];
  const changeOf = (path: string) => ({ changed: new Set([`file /etc/${path}`]) }) as unknown as SignReading;
  expect(paths.filter((path) => !isAboutAccess(changeOf(path)))).toEqual(['motd']);
});

test('a path that leads to a file server is recognized, also through links', () => {
  const root = folderWith({});
  write(root, { '/etc/own': '', '/nfs/keys/root': '' });
  const links = { near: 'own', far: '../nfs/keys', farther: `${root}/etc/far`, loop: 'loop' };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, `${root}/etc/${name}`);
  const names = ['own', 'missing/file', 'own/file', ...Object.keys(links), 'farther/root'];
  expect(names.filter((name) => avoids([`${root}/nfs`], `${root}/etc/${name}`))).toEqual([
    'own',
    'missing/file',
    'own/file',
    'near',
  ]);
});

test('a key with any changed letter leaves a trace, and another key does not', () => {
  const text = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINTb/UQ7KXLILo8bzIK9WxaKwCnapnFgYivMjMZuuX9T ada';
  const [key = ''] = keysIn(`no-pty ${text}`);
  for (let at = 0; at < key.length; at += 1)
    expect(hasTraceOf(`${text.slice(0, at)}+${text.slice(at + 1)}`, key)).toBe(true);
  expect(
    hasTraceOf('ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKC1aaLn8BuzMwGVNPFOEgwbSZOlyYrGSJKDTb4XLbKL', key),
  ).toBe(false);
});

test('a change can remove the only administrator, but not all of several', async () => {
  const host = hostAt(folderWith({}));
  const reading = {
    host,
    changed: new Set(['user ada', 'user bob']),
    timeoutMs: 1_000,
  } as unknown as SignReading;
  const withoutSudo = { ...reading, host: { ...host, programs: { ...host.programs, has: () => false } } };
  expect(await sudoSign.check(withoutSudo, 'ada', true, ['root', 'ada'])).toBe(INTENDED);
  expect(await sudoSign.check(withoutSudo, 'ada', true, ['root', 'ada', 'bob'])).toEqual(
    lost('the change leaves none of the administrators'),
  );
});

test('a shell that refuses logins locks an administrator, so not all of several can get one', async () => {
  const root = folderWith({});
  write(root, { '/etc/passwd': 'ada:x:1:1::/:/usr/sbin/nologin\nbob:x:2:2::/:/bin/false\n' });
  const host = hostAt(root);
  const reading = {
    host: { ...host, programs: { ...host.programs, has: () => false } },
    changed: new Set(['user ada', 'user bob']),
  } as unknown as SignReading;
  expect(await sudoSign.check(reading, 'ada', true, ['root', 'ada', 'bob'])).toEqual(
    lost('the change leaves none of the administrators'),
  );
});

test('an administrator who was locked earlier is neither probed nor counted', async () => {
  const root = folderWith({});
  write(root, {
    '/etc/passwd': 'root:x:0:0::/:/bin/sh\ncarol:x:1:1::/:/bin/sh\n',
    '/etc/shadow': 'root:*::::::1:\ncarol:*::::::1:\nguest:*::::::99999:\nada:*:::::::\n',
    '/etc/sudoers': 'carol ALL=(ALL) ALL\n',
  });
  const host = hostAt(root);
  const programs = { ...host.programs, has: () => true, run: () => expect.unreachable('a probe has run') };
  const reading = {
    host: { ...host, programs },
    changed: new Set(['file /etc/motd']),
  } as unknown as SignReading;
  expect(['root', 'carol', 'guest', 'ada'].filter((user) => hasExpired(reading, user))).toEqual(['carol']);
  expect([namedInSudoers(reading), await likelyAdministrators(reading)]).toEqual([['carol'], []]);
});

test('a probe runs no command for keys that a user could replace', () => {
  const folder = folderWith({});
  write(folder, { '/keys': '' }, 0o755);
  chmodSync(folder, 0o777);
  expect(
    [`${folder}/keys`, `${folder}/missing`].map((path) => isOnlyRoots({ host: hostAt('') }, path)),
  ).toEqual([false, false]);
});
