/**
 * Runs a probe in its own namespaces. It sees the files as sshd does, but its logs and temporary files are private, and all its processes end with it.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { withoutAudit } from './audit.ts';
import { copyOfStack, type PamRequest } from './pam.ts';
import { limitsOfSessions } from './session-limits.ts';
import { CannotProbe, lastLineOf, TIMED_OUT, type SignReading } from './sign.ts';

export interface RoomProbe {
  /** The only PAM service that exists in the room. */
  readonly pam: PamRequest;
  /** It gets its own network, and /proc/1/fd/9 is the real one. */
  readonly hasOwnNetwork?: boolean;
  readonly programs: readonly string[];
  /** For sh, in a folder with `files`. */
  readonly script: string;
  readonly args: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
}

export interface ProbeResult {
  readonly status: number;
  readonly stdout: string;
  readonly output: string;
  /** The messages that would have gone to the system log, if the reading explains. */
  readonly log: readonly string[];
}

const PRIVATE_FOLDERS = '/run/systemd/journal /var/log /var/spool /tmp /run/sudo /var/lib/sudo';

const ENTER = `cd "$1" && net=$2 && view=$3 && shift 3 && exec 9</proc/self/ns/net $view unshare --mount --propagation slave $net --pid --fork --kill-child --mount-proc sh room "$@"`;
const ENTERED = 'pact-entered';
const PRELUDE = `for path in ${PRIVATE_FOLDERS}; do
[ $path = /tmp ] && mode=1777 || mode=755
[ ! -d $path ] || echo "probe $path tmpfs mode=$mode"
done >>fstab
[ ! -e /etc/ssh/sshrc ] || echo '/dev/null /etc/ssh/sshrc none bind' >>fstab
[ ! -e /run/utmp ] || echo '/dev/null /run/utmp none bind' >>fstab
mount -n -a -T fstab && echo ${ENTERED} || exit\nexport SYSTEMD_LOG_TARGET=console SYSTEMD_LOG_LEVEL=info\n`;
/** sshd also logs while it has the rights of a user. */
const LOG = '/run/systemd/journal/dev-log';
const LOGGED = 'pact-logged';
/** systemd-socket-activate prints a line when it listens. The room ends when a last message has reached the log. */
const withLog = (script: string): string =>
  `{ systemd-socket-activate --datagram -l ${LOG} sh -c 'exec cat <&3 >log' 2>&1 & } | {
read -r _ && chmod 666 ${LOG} || exit
(${script})
status=$?
! logger -d -u ${LOG} -t probe ${LOGGED} 2>/dev/null || until grep -qs ${LOGGED} log; do sleep 0.02; done
exit $status
}`;

/** Runs the script of a probe. Throws CannotProbe if the node cannot build the room. */
export async function runInRoom(reading: SignReading, probe: RoomProbe): Promise<ProbeResult> {
  const { view } = await limitsOfSessions(reading);
  const [nsenter, ...options] = view;
  return runWithView(reading, probe, view).catch(async (error: unknown) => {
    if (nsenter === undefined || !(error instanceof CannotProbe)) throw error;
    // The mounts of sshd can lack what only a room needs, or what each session needs.
    const shell = await reading.host.programs.run(nsenter, [...options, 'sh', '-c', 'env true'], {
      timeoutMs: reading.timeoutMs,
    });
    return shell.status === 0
      ? runWithView(reading, probe, [])
      : { ...shell, log: ['the unit of sshd lets no shell run'] };
  });
}

async function runWithView(
  reading: SignReading,
  probe: RoomProbe,
  view: readonly string[],
): Promise<ProbeResult> {
  const { host, timeoutMs, explains } = reading;
  const prefix = (await limitsOfSessions(reading)).canAudit ? withoutAudit(host) : [];
  const missing = [...probe.programs, 'setpriv', 'systemd-socket-activate'].find(
    (name) => !host.programs.has(name),
  );
  if (missing !== undefined) throw new CannotProbe(`the node has no ${missing}`);
  const folder = mkdtempSync(`${host.run}/probe-`);
  try {
    const files = {
      ...probe.files,
      fstab: `${folder}/pam /etc/pam.d none bind\n`,
      room: PRELUDE + (explains ? withLog(probe.script) : probe.script),
    };
    mkdirSync(`${folder}/pam`);
    for (const [name, text] of Object.entries(files))
      writeFileSync(`${folder}/${name}`, text, { mode: 0o600 });
    for (const [name, text] of copyOfStack(reading, probe.pam).files)
      writeFileSync(`${folder}/pam/${name}`, text);
    const result = await host.programs.run(
      'env',
      [
        ...prefix,
        'sh',
        '-c',
        ENTER,
        'sh',
        folder,
        probe.hasOwnNetwork ? '--net' : '',
        view.join(' '),
        ...probe.args,
      ],
      { timeoutMs },
    );
    if (result.status !== TIMED_OUT && !result.stdout.includes(ENTERED))
      throw new CannotProbe(lastLineOf(result.output));
    const log = (readText(`${folder}/log`) ?? '').split(
      /<\d+>\w{3} [ \d]\d [\d:]{8} +[\w-]+(?:\[\d+\])?: +/u,
    );
    return {
      ...result,
      log: log.map((line) => line.trim()).filter((line) => line !== '' && line !== LOGGED),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
