/**
 * Keeps the logins of a probe out of the kernel's audit log.
 *
 * sshd ends a session if the kernel refuses its audit record, so a probe cannot simply drop CAP_AUDIT_WRITE. sshd does accept a kernel
 * without audit support, which a seccomp filter can simulate. Node cannot install a filter, so Perl or Python does that.
 */
import { existsSync } from 'node:fs';
import type { Host } from '../system/host.ts';

interface Architecture {
  /** Its AUDIT_ARCH constant. The other fields are numbers of system calls. */
  readonly id: number;
  readonly socket: number;
  readonly prctl: number;
}

const ARCHITECTURES: Partial<Record<NodeJS.Architecture, Architecture>> = {
  x64: { id: 0xc000003e, socket: 41, prctl: 157 },
  arm64: { id: 0xc00000b7, socket: 198, prctl: 167 },
};
const [LOAD, JUMP_IF_EQUAL, RETURN] = [0x20, 0x15, 0x06];
const [SECCOMP_RET_ERRNO, SECCOMP_RET_ALLOW] = [0x50000, 0x7fff0000];
const [AF_NETLINK, NETLINK_AUDIT, EPROTONOSUPPORT] = [16, 9, 93];
/** Positions in `struct seccomp_data`. */
const OFFSETS = { call: 0, architecture: 4, firstArgument: 16, thirdArgument: 32 };

/** Both scripts call prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER), and then run the command even if the kernel has refused the filter. */
const PERL =
  '$call = shift; $code = pack "H*", shift; syscall $call, 22, 2, pack "S x6 P", length($code) / 8, $code; exec @ARGV';
const PYTHON = `import ctypes, os, signal, struct, sys
code = ctypes.create_string_buffer(bytes.fromhex(sys.argv[1]))
ctypes.CDLL(None).prctl(22, ctypes.c_ulong(2), struct.pack("HP", len(code) // 8, ctypes.addressof(code)))
signal.signal(signal.SIGPIPE, signal.SIG_DFL)
os.execvp(sys.argv[2], sys.argv[2:])`;
/** A minimal RHEL has no Perl, but dnf needs this Python. */
const PYTHONS = ['/usr/libexec/platform-python', '/usr/bin/python3'];

function instruction(code: number, value: number, skippedIfFalse = 0): string {
  const bytes = Buffer.from([code, 0, 0, skippedIfFalse, 0, 0, 0, 0]);
  bytes.writeUInt32LE(value, 4);
  return bytes.toString('hex');
}

/** Returns a BPF program in hexadecimal that fails `socket(AF_NETLINK, any, NETLINK_AUDIT)` and allows all other calls. */
function filterFor({ id, socket }: Architecture): string {
  const conditions = [
    [OFFSETS.architecture, id],
    [OFFSETS.call, socket],
    [OFFSETS.firstArgument, AF_NETLINK],
    [OFFSETS.thirdArgument, NETLINK_AUDIT],
  ] as const;
  return [
    ...conditions.flatMap(([offset, value], at) => [
      instruction(LOAD, offset),
      instruction(JUMP_IF_EQUAL, value, 2 * (conditions.length - at) - 1),
    ]),
    instruction(RETURN, SECCOMP_RET_ERRNO + EPROTONOSUPPORT),
    instruction(RETURN, SECCOMP_RET_ALLOW),
  ].join('');
}

/** Returns a command prefix that hides audit support. It is empty if this node cannot do that; the probe then leaves audit records. */
export function withoutAudit({ root, kernel, programs }: Host): readonly string[] {
  const architecture = ARCHITECTURES[kernel.architecture];
  if (architecture === undefined) return [];
  const filter = filterFor(architecture);
  if (programs.has('perl')) return ['perl', '-e', PERL, String(architecture.prctl), filter];
  const python = PYTHONS.find((path) => existsSync(root + path));
  return python === undefined ? [] : [python, '-ISc', PYTHON, filter];
}
