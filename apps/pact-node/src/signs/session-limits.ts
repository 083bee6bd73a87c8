/** The unit of sshd can hide files from all sessions, and take rights from them. Its process shows both, and the probes inherit them. */
import { readText } from '@pact-journal/host-capture/internal/readers';
import { cached } from '../scene.ts';
import { targetOf } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { showUnits } from '../units/systemd.ts';
import type { SignReading } from './sign.ts';

export interface SessionLimits {
  /** The command that enters the mounts of sshd. It is empty if they are ours. */
  readonly view: readonly string[];
  readonly gainsNoRights: boolean;
  /** Without CAP_AUDIT_WRITE, real sessions can fail, and a probe must then fail too. */
  readonly canAudit: boolean;
  /** Continues a list of capabilities for setpriv, as in `,-cap_0,-cap_1`. */
  readonly dropped: string;
}

const UNITS = ['ssh.service', 'sshd.service'];
const CAP_AUDIT_WRITE = 29n;
const CAPABILITIES = Array.from({ length: 64 }, (_, bit) => BigInt(bit));

const statusOf = (host: Host, pid: string): string => readText(`${host.kernel.proc}/${pid}/status`) ?? '';
const boundsIn = (status: string): bigint => BigInt(`0x${/^CapBnd:\s*(\w+)/mu.exec(status)?.[1] ?? '0'}`);

/** The file costs less than a question to systemd, but a unit can keep sshd from writing it. */
async function pidOfSshd(host: Host): Promise<string> {
  const written = String(Number(readText(`${host.root}/run/sshd.pid`)));
  if (statusOf(host, written).startsWith('Name:\tsshd\n')) return written;
  return UNITS.map(await showUnits(host, UNITS)).find(({ MainPID }) => Number(MainPID) > 0)?.MainPID ?? '0';
}

export const limitsOfSessions = cached(async ({ host }: SignReading): Promise<SessionLimits> => {
  const pid = await pidOfSshd(host);
  const [status, mounts] = [statusOf(host, pid), `${host.kernel.proc}/${pid}/ns/mnt`];
  if (status === '') return { view: [], gainsNoRights: false, canAudit: true, dropped: '' };
  const lacking = boundsIn(statusOf(host, 'self')) & ~boundsIn(status);
  return {
    view:
      targetOf(mounts) === targetOf(`${host.kernel.proc}/self/ns/mnt`)
        ? []
        : ['nsenter', `--mount=${mounts}`, '--wd=.'],
    gainsNoRights: /^NoNewPrivs:\s*1/mu.test(status),
    canAudit: ((boundsIn(status) >> CAP_AUDIT_WRITE) & 1n) === 1n,
    dropped: CAPABILITIES.flatMap((bit) => ((lacking >> bit) & 1n ? `,-cap_${String(bit)}` : [])).join(''),
  };
});
