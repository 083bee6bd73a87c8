/** pact-node passes only options that the programs of the oldest supported system have. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { OPTIONS as USER_FIELDS } from '../../src/kinds/accounts/user-fields.ts';
import { optionsInModule, optionsInScript, type PassedOption } from './command-lines.ts';
import { LATER_RHEL_8, RHEL_8 } from './rhel-8.ts';

const PACKAGE = join(import.meta.dirname, '../..');

const wordsIn = (text = ''): readonly string[] => text.match(/\S+/gu) ?? [];

/** These programs are no part of RHEL: they belong to this project, to Slurm, or to other distributions. */
const UNCHECKED =
  wordsIn(`node pact-journal pact-node sacct sacctmgr sbatch scancel scontrol sinfo slurmctld slurmd squeue srun
  dpkg-query fish needrestart update-ca-certificates`);
const OTHER_DISTRIBUTIONS = /^src\/kinds\/packages\/(?:apt.*|.*conffiles|repack|zypper)\.ts$/u;

/** The programs that get the options of a file or folder, if these pass through a helper. The first match counts. */
const RECEIVERS: Readonly<Record<string, string>> = {
  'deploy/dracut/configure-root.sh': 'pact-node',
  'deploy/pact-node': 'node',
  'src/commands/updates.ts': 'pact-node',
  'src/follow/network/firewall.ts': 'iptables-restore',
  'src/follow/network/firewalld.ts': 'firewall-cmd',
  'src/identity/tpm.ts': 'tpm2_createprimary tpm2_readpublic tpm2_sign',
  'src/invocation.ts': 'pact-node',
  'src/kinds/accounts/database.ts': 'useradd',
  'src/kinds/accounts/sshd.ts': 'sshd',
  'src/kinds/commands/effects.ts': 'modprobe',
  'src/kinds/network/devices.ts': 'ip',
  'src/kinds/packages/boot-loader.ts': 'grubby',
  'src/kinds/packages/dnf.ts': 'dnf',
  'src/kinds/packages/rpm-edits.ts': 'rpm',
  'src/kinds/packages/rpm.ts': 'rpm',
  'src/kinds/paths/labels.ts': 'matchpathcon',
  'src/kinds/sysctl.ts': 'systemd-sysctl',
  'src/kinds/unit.ts': 'systemctl',
  'src/kinds/updates/exclusions.ts': 'perl',
  'src/sessions/': 'bash test',
  'src/settings.ts': 'sh',
  'src/signs/administrators.ts': 'setpriv',
  'src/signs/audit.ts': 'python3',
  'src/signs/room.ts': 'unshare',
  'src/signs/sign.ts': 'setpriv',
  'src/signs/ssh/probe.ts': 'ssh sshd',
  'src/slurm/guard/options.ts': 'systemd-run',
  'src/slurm/guard/readable.ts': 'id',
  'src/slurm/guard/trial.ts': 'node',
  'src/slurm/machine.ts': 'pgrep scontrol',
  'src/slurm/': 'scontrol',
  'src/system/access/helper.ts': 'node',
  'src/system/trees.ts': 'cp',
};

/** The words of a file that look like an option of a system program, but are none. */
const LOOKALIKES: Readonly<Record<string, string>> = {
  'deploy/pact-node': '--test-node',
  'src/follow/network/firewall.ts': '-legacy',
  // The verbs add and remove, with each setting that firewalld itself has listed.
  'src/follow/network/firewalld.ts': '--…-…',
  // The last test checks these.
  'src/kinds/accounts/user-fields.ts': '--…',
  'src/kinds/mounts/covers.ts': '-upper',
  'src/kinds/network/fields.ts': '-delay',
  'src/kinds/packages/dnf.ts': '-core -modules -modules-core -modules-extra',
  'src/sessions/callers.ts': '-q -session',
  'src/signs/administrators.ts': '-audit_write…',
  'src/slurm/guard/files.ts': '--accept-loss',
  'src/slurm/guard/options.ts': '-f',
  'src/slurm/guard/trial.ts': '--states',
};

const isProgram = (word: string): boolean =>
  Object.hasOwn(RHEL_8, word) || Object.hasOwn(LATER_RHEL_8, word) || UNCHECKED.includes(word);

const isListed = (program: string, option: string): boolean =>
  [...wordsIn(RHEL_8[program]), ...wordsIn(LATER_RHEL_8[program])].includes(option);

function isAvailable(file: string, { program, option }: PassedOption): boolean {
  const receivers = wordsIn(Object.entries(RECEIVERS).find(([start]) => file.startsWith(start))?.[1]);
  const candidates = program === undefined ? receivers : [program];
  return (
    candidates.some((each) => UNCHECKED.includes(each)) ||
    [...candidates, ...receivers].some((each) => isListed(each, option)) ||
    wordsIn(LOOKALIKES[file]).includes(option)
  );
}

function unlistedIn(file: string, text: string): readonly string[] {
  const found = file.endsWith('.ts') ? optionsInModule(text, isProgram) : optionsInScript(text, isProgram);
  return found
    .filter((each) => !isAvailable(file, each))
    .map(({ program = 'an unknown program', option }) => `${file}: ${program} ${option}`);
}

it('passes only the options in rhel-8.ts', () => {
  const files = ['src', 'deploy']
    .flatMap((folder) => readdirSync(join(PACKAGE, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && /\.(?:ts|sh)$|^pact-node$/u.test(entry.name))
    .map(({ name, parentPath }) => relative(PACKAGE, join(parentPath, name)))
    .filter((file) => !OTHER_DISTRIBUTIONS.test(file));
  expect(files).toContain('src/system/programs.ts');
  expect(files.flatMap((file) => unlistedIn(file, readFileSync(join(PACKAGE, file), 'utf8')))).toEqual([]);
});

it.each([
  ["run('mount', ['--options-source=mtab', where]);", 'mount --options-source'],
  ["const own = ['--reset-env']; run(['setpriv', ...own, 'env', '-i']);", 'setpriv --reset-env'],
  ["run(['setpriv', '--init-groups', 'env', '--init-groups']);", 'env --init-groups'],
  ["systemctl(host, 'stop', '--marked');", 'systemctl --marked'],
  ['const script = `[ -n "$(ss --cgroup)" ] && rm -f ${path}`;', 'ss --cgroup'],
  ["run('lsfd', ['--json']);", 'an unknown program --json'],
  ["run('ip', [`--${name}`]);", 'ip --…'],
])('finds the newer option in %s', (source, expected) => {
  expect(unlistedIn('src/slurm.ts', source)).toEqual([`src/slurm.ts: ${expected}`]);
});

it.each(['useradd', 'usermod'])('%s has an option for each field of a user', (program) => {
  expect(USER_FIELDS.filter((field) => !isListed(program, `--${field}`))).toEqual([]);
});
