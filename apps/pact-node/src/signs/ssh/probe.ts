/** Tries a login with the real sshd and its configuration. That sshd runs in a room, and only it knows the key of the probe. */
import { commandOfSshd, settingOf, type SshdSettings } from '../../kinds/accounts/sshd.ts';
import { mountPoints } from '../access-files.ts';
import { missingModuleIn } from '../pam.ts';
import { runInRoom } from '../room.ts';
import { limitsOfSessions } from '../session-limits.ts';
import type { SshEndpoints } from './clients.ts';
import { hasKeyCommand } from './keys.ts';
import { lastLineOf, lost, NO_ANSWER, TIMED_OUT, type Loss, type SignReading } from '../sign.ts';

export interface LoginAttempt {
  readonly user: string;
  readonly connection: SshEndpoints;
  /** The PAM gates that refuse the user. */
  readonly closed: readonly string[];
  /** sshd tells whether it would accept a public key, without the private one. */
  readonly keys: readonly string[];
}

export interface LoginResult {
  /** Undefined if the shell of the user has run. */
  readonly loss: Loss | undefined;
  readonly acceptedKeys: readonly string[];
  /** The programs that a command, and then a login shell, have found in their PATH. Undefined if no shell can be tried. */
  readonly programs: readonly string[] | undefined;
  /** Why each way to copy files fails, or an empty string if it works. It lacks those that were not tried. */
  readonly transfers: Readonly<Record<string, string>>;
  /** sshd has not accepted the key of the probe. */
  readonly refusesProbe: boolean;
  /** The first message of sshd or PAM that is not routine. */
  readonly complaint: string | undefined;
}

const SHELL_PROBE = (kind: string): string =>
  `/bin/sh -c 'echo; for p in ls sudo sshd; do command -v $p >/dev/null && echo "pact-found $p in ${kind}"; done; echo pact-ran ${kind}'`;

/** With no_new_privs, the processes of the user cannot gain rights through the copy of the PAM stack. */
const SCRIPT = [
  'user=$1 client=$2 server=$3 port=$4 type=$5 offers=$6 way=$7 dropped=$8; shift 8',
  '{ echo link set lo up; printf \'address replace %s dev lo\\n\' "$client" "$server"; } | ip -force -batch -',
  "ssh-keygen -q -t \"$type\" -N '' -C '' -f key && read -r key <key.pub || exit",
  // These options keep the user's startup files from running. Unlike SetEnv, they neither hide the site's settings nor yield to a Match block.
  'options=\'no-user-rc,environment="HOME=/tmp"\'; echo "$options $key" >/tmp/keys; echo "$options $user" >/tmp/principals',
  // A Match block can keep the command of the site in effect. The key then gets in with a certificate.
  'case $way in *certificate) ssh-keygen -q -s key -I probe -n "$user" key.pub && cp key.pub /tmp/ca.pub || exit',
  'set -- "$@" -o TrustedUserCAKeys=/tmp/ca.pub -o AuthorizedPrincipalsCommandUser=root -o "AuthorizedPrincipalsCommand=/bin/cat -- /tmp/principals";; esac',
  'case $way in terminal*) tty=-tt;; *) tty=-T;; esac',
  '[ "$way" = keys ] || set -- "$@" -o AuthorizedKeysCommandUser=root -o "AuthorizedKeysCommand=/bin/cat -- /tmp/keys"',
  // The startup files in /etc run, and must not write to the disks.
  'while read -r point; do mount -n -c -o remount,bind,ro none "$point"; done <disks 2>/dev/null',
  '{ systemd-socket-activate --accept --inetd -l "$port" nsenter --net=/proc/1/fd/9 \\',
  // Root would get an inheritable capability back, whatever its bounding set.
  'setpriv --no-new-privs ${dropped:+--inh-caps=${dropped#,} --bounding-set=${dropped#,}} "$@" 2>&1 & } | {',
  'read -r _ || exit',
  'read -r command <command',
  'ssh -v $tty -F config -M $offers -i key -l "$user" node "$command" <input >printed 2>messages',
  'status=$?; cat messages; echo; cat printed; echo',
  'read -r first <printed; printf \'pact-first %s\\n\' "$first"',
  'case $way in shell*) [ -S shared ] && command -v sftp >/dev/null || exit $status',
  'sftp -F config -i key -o "User=$user" -b transfer node >/dev/null 2>errors',
  'code=$?; read -r error <errors; printf \'pact-sftp %s %s\\n\' $code "$error";; esac',
  'exit $status',
  '}',
].join('\n');

/** The file transfer reuses the connection of the login. */
const CLIENT_SETTINGS = `BatchMode yes
IdentitiesOnly yes
IdentityAgent none
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
GlobalKnownHostsFile /dev/null
PreferredAuthentications publickey
ControlPath shared
ControlPersist yes`;
const OVERRIDES = ['PermitUserEnvironment=HOME', 'LogLevel=INFO'];
const ROUTINE =
  /post-quantum|^(?:Accepted |Postponed |Connection |Disconnect|Received disconnect|PAM adding faulty|pam_env|pam_limits.*Could not set|pam_unix\(\w+:session)/u;
const CLIENT_NOISE =
  /^(?:debug\d|OpenSSH_|Warning: Perm|Load key|Authenticated|Transferred|Bytes per|pact-|\*\* |acct=).*/gmu;

/** OpenSSH computes the other methods without its crypto library, which takes several times as long. */
const rankOf = (method: string): number =>
  [/^ecd\w+-sha2-nistp256$/u, /^curve/u, /^/u].findIndex((pattern) => pattern.test(method));
const cheapFirst = (methods: string): string =>
  methods
    .split(',')
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .join();

export const pamServiceIn = (settings: SshdSettings): string =>
  settingOf(settings, 'pamservicename') || 'sshd';

/** rsync and the original protocol of scp fail if the shell prints anything before their command. */
function transfersIn(stdout: string): LoginResult['transfers'] {
  const first = /^pact-first (.*)/mu.exec(stdout)?.[1] ?? '';
  const [, status, error = ''] = /^pact-sftp (\d+) (.*)/mu.exec(stdout) ?? [];
  return {
    shell:
      first === 'pact-begins'
        ? ''
        : `the shell prints "${first.replace('pact-begins', '').slice(0, 80)}" before each command`,
    ...(status !== undefined && {
      sftp: status === '0' ? '' : `sftp has ended with status ${status} ${error && `(${error})`}`.trim(),
    }),
  };
}

/**
 * `settings` apply to this user. The key of the probe takes the place of an `AuthorizedKeysCommand`, so another connection asks
 * about the keys of that. An sshd with limits can fail only with a terminal, which takes one more.
 */
export async function tryLogin(
  reading: SignReading,
  settings: SshdSettings,
  attempt: LoginAttempt,
): Promise<LoginResult> {
  const plain = await connectInRoom(reading, settings, attempt, 'shell');
  const proof = plain.refusesProbe ? '+certificate' : '';
  const login = proof === '' ? plain : await connectInRoom(reading, settings, attempt, `shell${proof}`);
  // A Match block can also override the settings for the certificate. The user's keys are then the only evidence.
  if (login.refusesProbe && login.acceptedKeys.length > 0)
    return { ...login, loss: undefined, programs: undefined, transfers: {} };
  if (login.loss !== undefined) return login;
  const { view, dropped } = await limitsOfSessions(reading);
  if ((view.length > 0 || dropped !== '') && settingOf(settings, 'permittty') === 'yes') {
    const { loss } = await connectInRoom(reading, settings, { ...attempt, keys: [] }, `terminal${proof}`);
    if (loss !== undefined) return { ...login, loss };
  }
  if (!hasKeyCommand(settings) || login.acceptedKeys.length === attempt.keys.length) return login;
  const { loss, acceptedKeys, complaint } = await connectInRoom(reading, settings, attempt, 'keys');
  return loss === NO_ANSWER ? { ...login, loss } : { ...login, acceptedKeys, complaint };
}

async function connectInRoom(
  reading: SignReading,
  settings: SshdSettings,
  { user, connection: { addr, laddr, lport }, keys, closed }: LoginAttempt,
  way: 'keys' | `${'shell' | 'terminal'}${'' | '+certificate'}`,
): Promise<LoginResult> {
  const hasTerminal = way.startsWith('terminal');
  const algorithms =
    settingOf(settings, 'pubkeyacceptedalgorithms') + settingOf(settings, 'pubkeyacceptedkeytypes');
  // A refused public key must not end the connection.
  const tries = settingOf(settings, 'maxauthtries') === '0' ? 0 : keys.length + 3;
  const { status, stdout, output, log } = await runInRoom(reading, {
    pam: { service: pamServiceIn(settings), user, closed },
    script: SCRIPT,
    hasOwnNetwork: true,
    programs: ['ssh', 'ssh-keygen', 'ip', 'nsenter'],
    files: {
      ...Object.fromEntries(keys.map((key, at) => [`${String(at)}.pub`, `${key}\n`])),
      command: hasTerminal
        ? 'echo; echo pact-ran with a terminal\n'
        : `echo pact-begins; ${SHELL_PROBE('a command')}; exec "$SHELL" -l\n`,
      config: [
        CLIENT_SETTINGS,
        `HostName ${laddr}`,
        `Port ${lport}`,
        `BindAddress ${addr}`,
        ...['kexalgorithms', 'hostkeyalgorithms'].map(
          (name) => `${name} ${cheapFirst(settingOf(settings, name))}`,
        ),
        '',
      ].join('\n'),
      transfer: 'put transfer /tmp/transfer\n',
      disks: `${mountPoints(reading, 'disk').join('\n')}\n`,
      input: hasTerminal ? '' : `${SHELL_PROBE('a login shell')}\n`,
    },
    args: [
      ...[user, addr, laddr, lport],
      algorithms.split(',').includes('ecdsa-sha2-nistp256') ? 'ecdsa' : 'ed25519',
      keys.map((_, at) => `-i ${String(at)}.pub`).join(' '),
      way,
      (await limitsOfSessions(reading)).dropped,
      ...commandOfSshd(reading.host),
      '-i',
      ...[...OVERRIDES, `MaxAuthTries=${String(tries)}`].flatMap((option) => ['-o', option]),
    ],
  });
  const complaint = missingModuleIn(log) ?? log.find((line) => !ROUTINE.test(line));
  const printed = lastLineOf((stdout || output).replaceAll(CLIENT_NOISE, ''));
  const hasRun = (hasTerminal ? ['with a terminal'] : ['a command', 'a login shell']).every((kind) =>
    stdout.includes(`\npact-ran ${kind}`),
  );
  const failure = status === TIMED_OUT ? NO_ANSWER : lost(complaint ?? (printed || 'the shell ends at once'));
  return {
    loss: hasRun ? undefined : failure,
    acceptedKeys: keys.filter((_, at) => stdout.includes(`Server accepts key: ${String(at)}.pub `)),
    programs: Array.from(stdout.matchAll(/^pact-found (.*)/gmu), ([, program = '']) => program),
    transfers: { ...(status === TIMED_OUT && { sftp: 'sftp hangs' }), ...transfersIn(stdout) },
    refusesProbe: stdout.includes(': Permission denied (') && !stdout.includes('Server accepts key: key'),
    complaint,
  };
}
