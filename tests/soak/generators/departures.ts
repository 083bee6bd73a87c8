/** Generates the story of one leaver: the access, its removal, and something that can keep the removal from taking effect. */
import type { Dice } from './dice.ts';

interface Access {
  /** Each of these is a command without its scope. */
  readonly grant: string;
  readonly remove: string;
  /** A colleague's change of the same item, which keeps the leaver. */
  readonly keep: string;
  /** The removal as the tables of a site. */
  readonly tables: object;
}

function accountOf(dice: Dice, leaver: string): Access {
  const uid = 10_000 + dice.unique();
  return {
    grant: `set users ${leaver} --uid=${uid} --comment=${leaver}`,
    remove: `set users ${leaver} ${dice.one('--locked', '--locked', '--absent')}`,
    keep: `set users ${leaver} ${dice.one('--no-locked', '--shell=/bin/sh --ttl=2h', '--shell=/bin/sh')}`,
    tables: { users: { [leaver]: { uid, comment: leaver, locked: true } } },
  };
}

function fileOf(path: string, [before, after, edited]: readonly [string, string, string]): Access {
  const set = (content: string): string => `set files ${path} --no-secret --content='${content}'`;
  return {
    grant: set(before),
    remove: set(after),
    keep: set(edited),
    tables: { files: { [path]: { content: `${after}\n`, secret: false } } },
  };
}

function accessOf(dice: Dice, leaver: string): Access {
  const key = `ssh-ed25519 AAAA${leaver}`;
  const rule = (users: string): string => `${users} ALL=(ALL) ALL`;
  return dice.one(
    () => accountOf(dice, leaver),
    () => fileOf(`/etc/ssh/authorized_keys/${leaver}`, [key, '# none', `no-pty ${key} laptop`]),
    () =>
      fileOf(`/etc/sudoers.d/${leaver}`, [
        rule(`keeper,${leaver}`),
        rule('keeper'),
        rule(`keeper,${leaver},student`),
      ]),
  )();
}

/** Returns the story in two parts, so that other steps can come between them. */
export function departure(dice: Dice): readonly [readonly string[], readonly string[]] {
  const leaver = `leaver${dice.unique()}`;
  const { grant, keep, remove, tables } = accessOf(dice, leaver);
  const scope = dice.one('--global', '--vcluster=v', '--vcluster=v');
  const admin = (): string => `ann@${dice.member()}`;
  const approval = `bob@${dice.member()} policy approve $request`;
  const approvals = dice.features.has('approvals') ? [approval] : [];
  const inWaves = '--rollout=1,100% --max-failed=1 --healthy-for=0s';
  const values = { ...tables, kernel: { 'vm.dirty_ratio': dice.unique() } };
  const site = {
    name: leaver,
    ...(scope === '--global' ? { global: values } : { vclusters: { v: values } }),
  };
  const leave = (text: string): string => `leave ${leaver} ${scope} ${admin()} ${text}`;
  const removal = dice.one(
    [leave(`${remove} ${scope} ${inWaves}`)],
    [`write ${leaver}.json '${JSON.stringify(site)}'`, leave(`apply $dir/${leaver}.json ${inWaves}`)],
    [`${admin()} ${keep} --node=n1`, ...approvals, leave(`${remove} ${scope}`)],
  );
  const colleague = scope === '--global' ? admin() : `olga@${dice.member()}`;
  const end = dice.one(
    ['follow scripted failing'],
    ['follow scripted healthy'],
    [`${admin()} rollout abort $rollout`],
    [`${colleague} ${keep} ${scope}`, ...approvals, 'follow scripted healthy'],
    [`${colleague} ${keep} ${scope}`, ...approvals, 'follow scripted healthy'],
    ['pass 50000'],
    ...(dice.features.has('restores') ? [['follow scripted healthy', 'restore 1']] : []),
  );
  const isRestored = end.includes('restore 1');
  return [
    [
      `${admin()} ${grant} ${scope}`,
      ...approvals,
      ...(isRestored ? ['backup'] : []),
      ...removal,
      ...(dice.chance(0.7) ? approvals : []),
      ...end,
      'logins',
    ],
    dice.one(['logins acknowledge'], [`${admin()} ${remove} ${scope}`, ...approvals, 'logins'], ['logins']),
  ];
}
