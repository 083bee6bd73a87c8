/** Records the login of one user before a change, and compares it afterward. */
import { rowsOf } from '../../kinds/accounts/database.ts';
import { KEYS_FOLDER } from '../../kinds/accounts/logins.ts';
import { settingOf, settingsFor, type SshdSettings } from '../../kinds/accounts/sshd.ts';
import { isMissing, readLocal } from '../access-files.ts';
import { isLocked, isRedeclared, isRemoved, namedInSudoers } from '../administrators.ts';
import { checkWithGates, findGates, type GateFacts } from '../gates.ts';
import { copyOfStack } from '../pam.ts';
import { CannotProbe, INTENDED, lost, NO_ANSWER, type Look, type Loss, type SignReading } from '../sign.ts';
import {
  connectionsFrom,
  exampleOf,
  isHostPattern,
  namedClients,
  recentClients,
  type SshEndpoints,
} from './clients.ts';
import { askSshd } from './daemon.ts';
import { hasTraceOf, keyFilesOf, keysIn, readKeyFiles, runKeyCommand, type KeyText } from './keys.ts';
import { pamServiceIn, tryLogin, type LoginAttempt, type LoginResult } from './probe.ts';

export interface WorkingLogin {
  readonly client: string;
  /** No recent login shows the address of the user. */
  readonly isGuessed?: boolean;
  /** For a guessed address: the clients that the access rules named. */
  readonly namedClients?: readonly string[];
  /** The user stands for all ordinary users. */
  readonly isSample?: boolean;
  readonly isAdministrator?: boolean;
  readonly keyFiles: readonly string[];
  readonly acceptedKeys: readonly string[];
  readonly programs: readonly string[];
  /** The ways to copy files that worked. */
  readonly transfers?: readonly string[];
  readonly gates?: GateFacts;
  readonly shell?: string | undefined;
}

const KEYS_MAX = 20;
const EXAMPLES_MAX = 4;
const FORCED = 'sshd forces a command, which a probe must not run';

const settingsOf = ({ host }: SignReading, user: string, connection: SshEndpoints): Promise<SshdSettings> =>
  settingsFor(host, user, { ...connection, host: connection.addr });

const isAdministrator = (reading: SignReading, user: string): boolean =>
  user === 'root' || namedInSudoers(reading).includes(user);

const gatesOf = (reading: SignReading, settings: SshdSettings, user: string): readonly string[] =>
  copyOfStack(reading, { service: pamServiceIn(settings), user }).gates;

/** A probe must not run the command that sshd forces on a user. */
const isForced = (settings: SshdSettings): boolean =>
  !['', 'none'].includes(settingOf(settings, 'forcecommand'));

/** A forced command can start a shell, unless it is sftp or does not exist. */
export function endsShells(look: Look, command: string): boolean {
  const [program = ''] = command.split(' ');
  return program === 'internal-sftp' || (/^\/[\w./-]+$/u.test(program) && isMissing(look, program));
}

function lossIfForced(reading: SignReading, settings: SshdSettings, user: string): Loss {
  const command = settingOf(settings, 'forcecommand');
  const needsShell =
    user === 'root' || (namedInSudoers(reading).includes(user) && !isRedeclared(reading, user));
  if (!endsShells(reading, command)) return { state: 'unchecked', cause: FORCED };
  return needsShell ? lost(`sshd forces the command ${command}`) : INTENDED;
}

/** A declaration can lock an account, give it a shell that refuses logins, or end its keys. */
function isClosed(reading: SignReading, user: string): boolean {
  const { changed } = reading;
  const keys = `${KEYS_FOLDER}/${user}`;
  return (
    user !== 'root' &&
    (isRemoved(reading, user) ||
      isLocked(reading, user) ||
      (changed.has(`file ${keys}`) && !changed.has(`absent ${keys}`) && isMissing(reading, keys)))
  );
}

async function readKeys(
  reading: SignReading,
  settings: SshdSettings,
  user: string,
  files: readonly string[],
): Promise<KeyText> {
  // For a user of a directory service, a recent login is the only evidence.
  if (!rowsOf(reading.host, 'passwd').has(user)) return { text: '', isIncomplete: false };
  const sources = await Promise.all([
    readKeyFiles(reading, user, files),
    runKeyCommand(reading, settings, user),
  ]);
  return {
    text: sources.map(({ text }) => text).join('\n'),
    isIncomplete: sources.some(({ isIncomplete }) => isIncomplete),
  };
}

const shellOf = ({ host }: SignReading, user: string): string | undefined =>
  rowsOf(host, 'passwd').get(user)?.[6];

async function recordConnection(
  reading: SignReading,
  user: string,
  connection: SshEndpoints,
  isGuessed: boolean,
): Promise<WorkingLogin | CannotProbe | undefined> {
  const [sshd, hasLoggedIn] = [await askSshd(reading), (await recentClients(reading)).has(user)];
  const settings = await settingsOf(reading, user, connection);
  const keyFiles = keyFilesOf(reading, settings, user);
  const { text, isIncomplete } = await readKeys(reading, settings, user, keyFiles);
  const keys = keysIn(text).slice(0, KEYS_MAX);
  if (keys.length === 0 && !hasLoggedIn)
    return isIncomplete ? new CannotProbe('the keys of the user cannot be read', true) : undefined;
  if (typeof sshd === 'string') return new CannotProbe(sshd);
  if (isForced(settings)) return new CannotProbe(FORCED);
  const results: LoginResult[] = [];
  const works = ({ loss, acceptedKeys }: LoginResult): boolean =>
    loss === undefined && (acceptedKeys.length > 0 || hasLoggedIn);
  const hasTimedOut = (): boolean => results.at(-1)?.loss === NO_ANSWER;
  const search = (how: SignReading): Promise<GateFacts | undefined> =>
    findGates(gatesOf(reading, settings, user), async (closed) => {
      if (hasTimedOut()) return false;
      const result = await tryLogin(how, settings, { user, connection, keys, closed });
      results.push(result);
      return works(result);
    });
  // The second search collects the log of sshd, which names the cause.
  const gates = (await search(reading)) ?? (await search({ ...reading, explains: true }));
  const login = results.findLast(works);
  if (gates === undefined || login === undefined) {
    const { loss, complaint = 'sshd accepts none of the keys' } = results.at(-1) ?? {};
    return new CannotProbe(`the test login fails: ${loss?.cause ?? complaint}`, hasTimedOut());
  }
  const { acceptedKeys, programs = [], transfers } = login;
  return {
    client: connection.addr,
    isGuessed,
    isAdministrator: isAdministrator(reading, user),
    ...(isGuessed && { namedClients: namedClients(reading, text) }),
    keyFiles,
    acceptedKeys,
    programs,
    transfers: Object.keys(transfers).filter((way) => transfers[way] === ''),
    gates,
    shell: shellOf(reading, user),
  };
}

/** Tries a user's login before a change. Returns undefined if neither a key nor a recent login shows that the user has access. */
export async function recordLogin(
  reading: SignReading,
  user: string,
): Promise<WorkingLogin | CannotProbe | undefined> {
  const [sshd, clients] = [await askSshd(reading), await recentClients(reading)];
  const client = clients.get(user) ?? clients.get('root') ?? reading.host.network.ownAddress();
  const isKnown = clients.has(user) || (clients.has('root') && isAdministrator(reading, user));
  let failure: CannotProbe | undefined;
  for (const connection of await connectionsFrom(
    reading,
    typeof sshd === 'string' ? new Map() : sshd.settings,
    client,
  )) {
    const login = await recordConnection(reading, user, connection, !isKnown);
    if (!(login instanceof CannotProbe) || login.hasTimedOut) return login;
    failure ??= login;
  }
  return failure;
}

/** `text`: the files with the keys of the user. */
async function compare(
  reading: SignReading,
  settings: SshdSettings,
  attempt: LoginAttempt,
  before: WorkingLogin,
  text: string,
): Promise<Loss | undefined> {
  const { user } = attempt;
  const now = await tryLogin(reading, settings, attempt);
  const hasChosenShell =
    user !== 'root' &&
    before.shell !== undefined &&
    before.shell !== shellOf(reading, user) &&
    !isRedeclared(reading, user);
  if (now.loss !== undefined) return { ...now.loss, canUserCause: hasChosenShell };
  const refused = before.acceptedKeys.filter((key) => !now.acceptedKeys.includes(key));
  // A change can withdraw a key, if another one stays.
  const damaged = refused.find((key) => hasTraceOf(text, key));
  if (damaged !== undefined || (refused.length > 0 && now.acceptedKeys.length === 0)) {
    const cause =
      damaged === undefined
        ? 'sshd no longer accepts any key'
        : `sshd refuses the key ...${damaged.slice(-12)}`;
    const declared = keysIn(readLocal(reading, `${KEYS_FOLDER}/${user}`) ?? '');
    const canUserCause = user !== 'root' && !refused.some((key) => declared.includes(key));
    return { ...lost(now.complaint ?? cause), canUserCause };
  }
  if (now.programs === undefined && before.programs.length > 0)
    return {
      state: 'unchecked',
      cause: 'sshd accepts the keys, but a Match block keeps the probe from starting a shell',
    };
  const missing = before.programs.find(
    (program) =>
      now.programs?.includes(program) === false && reading.host.programs.has(program.replace(/ .*/u, '')),
  );
  if (missing !== undefined) return { ...lost(`the PATH lacks ${missing}`), canUserCause: hasChosenShell };
  const failure = before.transfers?.map((way) => now.transfers[way]).find(Boolean);
  return failure === undefined
    ? undefined
    : { ...lost(`file transfers fail: ${failure}`), canUserCause: hasChosenShell };
}

/** Repeats a login from one address. It works if any port of sshd admits the user. Also returns the user's key files as one text. */
async function checkFrom(
  reading: SignReading,
  daemon: SshdSettings,
  user: string,
  before: WorkingLogin,
): Promise<{ readonly loss: Loss | undefined; readonly text: string }> {
  const failures = [];
  for (const connection of await connectionsFrom(reading, daemon, before.client)) {
    const settings = await settingsOf(reading, user, connection);
    const files = new Set([...keyFilesOf(reading, settings, user), ...before.keyFiles]);
    const { text } = await readKeys(reading, settings, user, [...files]);
    const keys = [...new Set([...before.acceptedKeys, ...keysIn(text).slice(0, KEYS_MAX)])];
    const loss = isForced(settings)
      ? lossIfForced(reading, settings, user)
      : await checkWithGates(
          gatesOf(reading, settings, user),
          before.gates,
          isAdministrator(reading, user),
          (closed) => compare(reading, settings, { user, connection, keys, closed }, before, text),
        );
    if (loss?.state !== 'lost') return { loss, text };
    failures.push({ loss, text });
  }
  return failures[0] ?? { loss: NO_ANSWER, text: '' };
}

/**
 * Repeats a login whose real address is unknown. A guess proves nothing about rules that name clients, so the result is then unknown.
 * The login is lost only if those clients are refused too.
 */
async function checkFromGuess(
  reading: SignReading,
  daemon: SshdSettings,
  user: string,
  before: WorkingLogin,
): Promise<Loss | undefined> {
  const unknown: Loss = {
    state: 'unchecked',
    cause: `access depends on the client's address, and the node's log has no login of ${user} that shows it`,
  };
  const { loss, text } = await checkFrom(reading, daemon, user, before);
  const named = namedClients(reading, text);
  const previous = before.namedClients ?? named;
  if (loss === undefined) return named.join() === previous.join() ? undefined : unknown;
  if (loss.state !== 'lost') return loss;
  const added = named.filter((client) => !previous.includes(client));
  if (added.some(isHostPattern)) return unknown;
  for (const name of [...new Set([...added, ...named])].slice(0, EXAMPLES_MAX)) {
    const client = await exampleOf(reading, name);
    if (client === undefined) continue;
    const other = await checkFrom(reading, daemon, user, { ...before, client });
    if (other.loss === undefined || other.loss.state === 'unchecked') return unknown;
  }
  return loss;
}

/** Returns undefined if the user can still log in and copy files. */
export async function checkLogin(
  reading: SignReading,
  user: string,
  before: WorkingLogin,
): Promise<Loss | undefined> {
  if (isClosed(reading, user)) return INTENDED;
  const sshd = await askSshd(reading);
  if (typeof sshd === 'string') return lost(sshd);
  const loss =
    before.isGuessed === true
      ? await checkFromGuess(reading, sshd.settings, user, before)
      : (await checkFrom(reading, sshd.settings, user, before)).loss;
  if (loss?.state !== 'lost') return loss;
  // Only administrators can enter some nodes. The sign `sudo` checks that one of them remains.
  if (before.isAdministrator === true && isRedeclared(reading, user) && !isAdministrator(reading, user))
    return INTENDED;
  if (before.isSample !== true) return loss;
  // A change can take this user out of a group that has access, and users can exhaust their own limits.
  return isRedeclared(reading, user) ? INTENDED : { ...loss, canUserCause: true };
}
