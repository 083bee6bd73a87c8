/** Tries a login with the real sshd and its configuration. That sshd runs in a room, and only it knows the key of the probe. */
import { connect } from 'node:net';
import { commandOfSshd, settingOf, type SshdSettings } from '../kinds/accounts/sshd.ts';
import { mountPoints } from './access-files.ts';
import { missingModuleIn } from './pam.ts';
import { runInRoom } from './room.ts';
import { limitsOfSessions } from './session-limits.ts';
import { hasKeyCommand } from './ssh-keys.ts';
import { lastLineOf, lost, NO_ANSWER, TIMED_OUT, type Loss, type SignReading } from './sign.ts';

export interface LoginAttempt {
  readonly user: string;
  /** The address from which the login seems to come. */
  readonly client: string;
  /** sshd tells whether it would accept a public key, without the private one. */
  readonly keys: readonly string[];
}

export interface LoginResult {
  /** Undefined if the shell of the user has run. */
  readonly loss: Loss | undefined;
  readonly acceptedKeys: readonly string[];
  /** The programs that a command, and then a login shell, have found in their PATH. Undefined if no shell can be tried. */
  readonly programs: readonly string[] | undefined;
  /** sshd has not accepted the key of the probe. */
  readonly refusesProbe: boolean;
  /** The first message of sshd or PAM that is not routine. */
  readonly complaint: string | undefined;
}

const SHELL_PROBE = (kind: string): string =>
  `/bin/sh -c 'echo; for p in ls sudo sshd; do command -v $p >/dev/null && echo "pact-found $p in ${kind}"; done; echo pact-ran ${kind}'`;

/** With no_new_privs, the processes of the user cannot gain rights through the copy of the PAM stack. */
const SCRIPT = [
  'user=$1 client=$2 port=$3 type=$4 kex=$5 signs=$6 offers=$7 way=$8 dropped=$9; shift 9',
  'printf \'link set lo up\\naddress replace %s dev lo\\n\' "$client" | ip -force -batch -',
  "ssh-keygen -q -t \"$type\" -N '' -C '' -f key && read -r key <key.pub || exit",
  // A Match block can keep the command of the site in effect. The key then gets in with a certificate.
  'case $way in *certificate) ssh-keygen -q -s key -I probe -n "$user" key.pub && cp key.pub /tmp/ca.pub || exit',
  'set -- "$@" -o TrustedUserCAKeys=/tmp/ca.pub -o AuthorizedPrincipalsCommandUser=root -o "AuthorizedPrincipalsCommand=/bin/echo %u";; esac',
  'case $way in terminal*) tty=-tt;; *) tty=-T;; esac',
  '[ "$way" = keys ] || set -- "$@" -o AuthorizedKeysCommandUser=root -o "AuthorizedKeysCommand=/bin/echo $key"',
  // The startup files in /etc run, and must not write to the disks.
  'while read -r point; do mount -n -c -o remount,bind,ro none "$point"; done <disks 2>/dev/null',
  '{ systemd-socket-activate --accept --inetd -l "$port" nsenter --net=/proc/1/fd/9 \\',
  'setpriv --no-new-privs ${dropped:+--bounding-set=${dropped#,}} "$@" 2>&1 & } | {',
  'read -r _ || exit',
  'read -r command <command',
  'ssh -v $tty -F /dev/null -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none -o StrictHostKeyChecking=no \\',
  '-o UserKnownHostsFile=/dev/null -o GlobalKnownHostsFile=/dev/null -o PreferredAuthentications=publickey \\',
  '-o "KexAlgorithms=$kex" -o "HostKeyAlgorithms=$signs" $offers -i key -p "$port" -l "$user" "$client" "$command" <input 2>&1',
  'exit',
  '}',
].join('\n');

/** The startup files of the user do not run. A refused public key must not end the connection. */
const OVERRIDES = ['SetEnv=HOME=/tmp', 'PermitUserRC=no', 'LogLevel=INFO'];
const ROUTINE =
  /^(?:Accepted |Postponed |Connection |Disconnect|Received disconnect|PAM adding faulty|pam_env|pam_limits.*Could not set|pam_unix\(\w+:session)/u;
const CLIENT_NOISE =
  /^(?:debug\d|OpenSSH_|Warning: Perm|Load key|Authenticated|Transferred|Bytes per|pact-).*/gmu;

/** OpenSSH computes the other methods without its crypto library, which takes several times as long. */
const rankOf = (method: string): number =>
  [/^ecd\w+-sha2-nistp256$/u, /^curve/u, /^/u].findIndex((pattern) => pattern.test(method));
const cheapFirst = (methods: string): string =>
  methods
    .split(',')
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .join();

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
    return { ...login, loss: undefined, programs: undefined };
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
  { user, client, keys }: LoginAttempt,
  way: 'keys' | `${'shell' | 'terminal'}${'' | '+certificate'}`,
): Promise<LoginResult> {
  const hasTerminal = way.startsWith('terminal');
  const algorithms =
    settingOf(settings, 'pubkeyacceptedalgorithms') + settingOf(settings, 'pubkeyacceptedkeytypes');
  const tries = settingOf(settings, 'maxauthtries') === '0' ? 0 : keys.length + 3;
  const { status, stdout, output, log } = await runInRoom(reading, {
    service: settingOf(settings, 'pamservicename') || 'sshd',
    script: SCRIPT,
    hasOwnNetwork: true,
    programs: ['ssh', 'ssh-keygen', 'ip', 'nsenter'],
    files: {
      ...Object.fromEntries(keys.map((key, at) => [`${String(at)}.pub`, `${key}\n`])),
      command: hasTerminal
        ? 'echo; echo pact-ran with a terminal\n'
        : `${SHELL_PROBE('a command')}; exec "$SHELL" -l\n`,
      disks: `${mountPoints('disk').join('\n')}\n`,
      input: hasTerminal ? '' : `${SHELL_PROBE('a login shell')}\n`,
    },
    args: [
      ...[
        user,
        client,
        settings.get('port')?.[0] ?? '22',
        algorithms.split(',').includes('ecdsa-sha2-nistp256') ? 'ecdsa' : 'ed25519',
      ],
      cheapFirst(settingOf(settings, 'kexalgorithms')),
      cheapFirst(settingOf(settings, 'hostkeyalgorithms')),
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
    refusesProbe: stdout.includes(': Permission denied (') && !stdout.includes('Server accepts key: key'),
    complaint,
  };
}

/** The running sshd offers its algorithms only after it has loaded its host keys and dropped its privileges. No user is named. */
export function offersKeyExchange({ timeoutMs }: SignReading, listenAddress: string): Promise<boolean> {
  const [, address = '', port] = /^\[?(.*?)\]?:(\d+)(?: |$)/u.exec(listenAddress) ?? [];
  const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[address] ?? address;
  return new Promise((resolve) => {
    let received = '';
    const socket = connect({ host, port: Number(port ?? 22), timeout: timeoutMs });
    // The message SSH_MSG_KEXINIT has the number 20, after the length of the packet and of its padding.
    const hasOffer = (): boolean => /^SSH-.*\r\n[^]{5}([^])/mu.exec(received)?.[1]?.codePointAt(0) === 20;
    socket.setEncoding('latin1').write('SSH-2.0-pact-node\r\n');
    socket.on('data', (text: string) => {
      received += text;
      if (hasOffer() || received.length > 65_536) socket.destroy();
    });
    socket.on('timeout', () => socket.destroy()).on('error', () => undefined);
    socket.on('close', () => resolve(hasOffer()));
  });
}
