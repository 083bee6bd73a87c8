/** External programs that some tests need. If one is missing, the test is skipped and shows how to install it. */
import { accessSync, constants } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import type { TestContext } from 'vitest';

/** The Debian package of each program. A library has the absolute path of its directory. */
export const PACKAGES = {
  '/usr/include/google/protobuf': 'libprotobuf-dev',
  '/usr/lib/python3/dist-packages/google/protobuf': 'python3-protobuf',
  '/usr/lib/python3/dist-packages/grpc': 'python3-grpcio',
  'ansible-inventory': 'ansible-core',
  chromium: 'chromium',
  'cloud-init': 'cloud-init',
  cpio: 'cpio',
  curl: 'curl',
  'dpkg-query': 'dpkg',
  faketime: 'faketime',
  findmnt: 'util-linux',
  go: 'golang-go',
  grpc_python_plugin: 'protobuf-compiler-grpc',
  haproxy: 'haproxy',
  needrestart: 'needrestart',
  nginx: 'nginx-light',
  wget: 'wget',
  nmcli: 'network-manager',
  nodeset: 'clustershell',
  openssl: 'openssl',
  pg_ctlcluster: 'postgresql',
  prlimit: 'util-linux',
  prometheus: 'prometheus',
  promtool: 'prometheus',
  protoc: 'protobuf-compiler',
  python3: 'python3',
  swtpm: 'swtpm',
  systemctl: 'systemd',
  'systemd-analyze': 'systemd',
  tpm2_sign: 'tpm2-tools',
  unshare: 'util-linux',
  zstd: 'zstd',
} as const;

const MULTIARCH: Readonly<Record<string, string>> = { x64: 'x86_64-linux-gnu', arm64: 'aarch64-linux-gnu' };
/** The library that `faketime` preloads to change the time of day of a process. */
export const faketimeLibrary = `/usr/lib/${MULTIARCH[process.arch] ?? process.arch}/faketime/libfaketimeMT.so.1`;

/** The programs that Debian lacks, with their packages in conda-forge. */
const CONDA_PACKAGES = { minio: 'minio-server' } as const;

type Program = keyof typeof PACKAGES | keyof typeof CONDA_PACKAGES;

const isFromConda = (program: Program): program is keyof typeof CONDA_PACKAGES => program in CONDA_PACKAGES;

export function isInstalled(program: Program): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(resolve(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/** Skips the test unless all these programs are installed. In `beforeEach`, it applies to all tests. */
export function needs(context: TestContext, ...programs: readonly Program[]): void {
  const missing = programs.filter((program) => !isInstalled(program));
  const debian = new Set(missing.flatMap((program) => (isFromConda(program) ? [] : [PACKAGES[program]])));
  const commands = [
    ...(debian.size === 0 ? [] : [`apt-get install ${[...debian].join(' ')}`]),
    ...missing
      .filter(isFromConda)
      .map((program) => `micromamba install -c conda-forge ${CONDA_PACKAGES[program]}`),
  ];
  context.skip(missing.length > 0, `needs ${missing.join(', ')}: ${commands.join('; ')}`);
}
