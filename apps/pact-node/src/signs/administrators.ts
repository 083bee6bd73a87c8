/** Finds the local accounts that the files of sudo name. sudo itself then decides about them. */
import { rowsOf } from '../kinds/accounts/database.ts';
import { cached } from '../scene.ts';
import { missingModuleIn } from './pam.ts';
import { runInRoom } from './room.ts';
import { limitsOfSessions } from './session-limits.ts';
import { answersFor, lost, NO_ANSWER, TIMED_OUT, type Loss, type SignReading } from './sign.ts';
import { sudoersText, withoutLogging } from './sudoers.ts';

/** Probes cost CPU time, so one administrator stands for all, unless the change is about access. */
const ADMINISTRATORS_MAX = 5;
const CANDIDATES_MAX = 10;

function wordsOfSudoers(reading: SignReading): ReadonlySet<string> {
  // A rule names its users before the first equals sign, and an alias after it.
  const lists = sudoersText(reading).matchAll(/^[ \t]*(?:User_Alias(.*)|(?!Defaults|#)(.*?)=)/gmu);
  return new Set(Array.from(lists, (list) => (list[1] ?? list[2])?.match(/%?[\w.@-]+/gu) ?? []).flat());
}

export const namedInSudoers = cached((reading: SignReading): readonly string[] => {
  const { host } = reading;
  const words = wordsOfSudoers(reading);
  const groups = [...rowsOf(host, 'group')].filter(([name]) => words.has(`%${name}`)).map(([, row]) => row);
  const members = new Set(groups.flatMap((row) => row[3]?.split(',') ?? []));
  return [...rowsOf(host, 'passwd')].flatMap(([name, row]) =>
    name !== 'root' && (words.has(name) || members.has(name) || groups.some((group) => group[2] === row[3]))
      ? name
      : [],
  );
});

/** The change alters the declaration of this account, or of its memberships. */
export const isRedeclared = ({ changed }: SignReading, user: string): boolean =>
  changed.has(`user ${user}`) || changed.has(`member ${user}`);

export const isRemoved = (reading: SignReading, user: string): boolean =>
  isRedeclared(reading, user) && !rowsOf(reading.host, 'passwd').has(user);

export const hasShell = ({ host }: SignReading, user: string): boolean =>
  !/\/(?:nologin|false)$/u.test(rowsOf(host, 'passwd').get(user)?.[6] ?? '');

/** The change lets the account expire, or gives it a shell that refuses logins. */
export const isLocked = (reading: SignReading, user: string, hadShell = true): boolean =>
  isRedeclared(reading, user) &&
  (Boolean(rowsOf(reading.host, 'shadow').get(user)?.[7]) || (hadShell && !hasShell(reading, user)));

/** An expired account is locked on purpose, so it has no access to lose. An expired root still deserves its warning. */
export function hasExpired({ host }: SignReading, user: string): boolean {
  const day = Number(rowsOf(host, 'shadow').get(user)?.[7]);
  return user !== 'root' && day > 0 && day * 86_400_000 <= host.clock.nowMs();
}

export interface SudoResult {
  /** A rule lets the user run any command. */
  readonly isAllowed: boolean;
  /** sudo has failed or timed out before it applied its rules. */
  readonly isUndecided: boolean;
  readonly loss: Loss | undefined;
}

/** A user without rights must not run sudo, because that is an incident. With -k, sudo does not remember the authentication. */
const ATTEMPT = `cd / && sudo -n -l -U "$name" true && echo pact-allowed &&
setpriv --reuid="$uid" --regid="$gid" --init-groups $limit sudo -k "$prompt" true </dev/null`;
/** A rule can require a terminal, so the second attempt has one. */
const SCRIPT = `export name="$1" uid="$2" gid="$3" prompt="$4" limit="$5" SHELL=/bin/sh
[ ! -s overrides ] || { cp -p /etc/sudoers sudoers && cat overrides >>sudoers && mount -n --bind sudoers /etc/sudoers; }
setpriv --inh-caps=-audit_write --bounding-set=-audit_write sh attempt 2>errors && exit
command -v script >/dev/null || { cat errors; exit 1; }
setpriv --inh-caps=-audit_write --bounding-set=-audit_write script -qec 'sh attempt' /dev/null </dev/null`;

/** Runs sudo with these PAM gates closed. Unless `isLogged` is set, the command leaves no trace. */
export async function runSudo(
  reading: SignReading,
  user: string,
  closed: readonly string[] = [],
  isLogged = false,
): Promise<SudoResult> {
  const { host } = reading;
  const [, , uid = '', gid = ''] = rowsOf(host, 'passwd').get(user) ?? [];
  const hasPassword = /^[^!*]/u.test(rowsOf(host, 'shadow').get(user)?.[1] ?? '');
  const { gainsNoRights, dropped } = await limitsOfSessions(reading);
  // sudo would get an inheritable capability back, whatever its bounding set.
  const capabilities = `-audit_write${dropped}`;
  const limit = `--inh-caps=${capabilities} --bounding-set=${capabilities}${gainsNoRights ? ' --no-new-privs' : ''}`;
  const args = [user, uid, gid, hasPassword ? '-S' : '-n', limit];
  const { status, stdout, output, log } = await runInRoom(reading, {
    pam: { service: 'sudo', user, closed },
    script: SCRIPT,
    programs: [],
    files: { attempt: ATTEMPT, overrides: isLogged ? '' : withoutLogging(reading) },
    args,
  });
  const isAllowed = stdout.includes('pact-allowed');
  if (status === 0 || status === TIMED_OUT)
    return { isAllowed, isUndecided: !isAllowed, loss: status === 0 ? undefined : NO_ANSWER };
  const message = /^sudo: (?!unable to (?:resolve|send))(.*)/mu.exec(output)?.[1];
  return {
    isAllowed,
    isUndecided: !isAllowed && (message !== undefined || status > 1),
    loss: lost(missingModuleIn(log) ?? message ?? (isAllowed ? 'sudo fails' : 'no rule allows it')),
  };
}

const sudoResults = cached((_: SignReading) => new Map<string, Promise<SudoResult>>());

/** The real sudo runs `true` for the user in a room, where a right password is assumed. */
export function trySudo(reading: SignReading, user: string): Promise<SudoResult> {
  const result = sudoResults(reading).get(user) ?? runSudo(reading, user);
  sudoResults(reading).set(user, result);
  return result;
}

/** Returns false if the change has only units, kernel settings and banners. A rule can include, name or link to any other file. */
export const isAboutAccess = ({ changed }: SignReading): boolean =>
  [...changed].some(
    (each) =>
      !/^(?:unit (?!ssh|sssd|nslcd|winbind|ypbind)|sysctl |cmdline |\w+ \/etc\/(?:motd|issue)\b)/u.test(each),
  );

/** Those that the change names come first. */
async function findAdministrators(
  reading: SignReading,
  includesUndecided: boolean,
): Promise<readonly string[]> {
  if (!reading.host.programs.has('sudo')) return [];
  const isNamed = (user: string): number =>
    Number([...reading.changed].some((each) => each.endsWith(` ${user}`) || each.endsWith(`/${user}`)));
  const candidates = namedInSudoers(reading)
    .filter((user) => !hasExpired(reading, user))
    .toSorted((a, b) => isNamed(b) - isNamed(a));
  const most = isAboutAccess(reading) ? ADMINISTRATORS_MAX : 1;
  const found: string[] = [];
  for (let next = 0; next < Math.min(candidates.length, CANDIDATES_MAX) && found.length < most;) {
    const asked = candidates.slice(next, (next += most - found.length));
    const allowed = await answersFor(asked, async (user) => {
      const { isAllowed, isUndecided } = await trySudo(reading, user);
      return isAllowed || (includesUndecided && isUndecided) || undefined;
    });
    found.push(...allowed.keys());
  }
  return found;
}

export const administrators = (reading: SignReading): Promise<readonly string[]> =>
  findAdministrators(reading, false);

/** Also returns the users that sudo could not evaluate, so that a failing probe does not hide them. */
export const likelyAdministrators = (reading: SignReading): Promise<readonly string[]> =>
  findAdministrators(reading, true);
