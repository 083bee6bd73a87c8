/** The vital signs with the real sshd, PAM and sudo. A login from another network namespace shows what is true. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { baseImage } from '../../../../../tests/cluster/debian.ts';

interface Case {
  readonly kind?: string;
  readonly setup?: string;
  readonly change: string;
  /** A command that must succeed after the change. signs-driver.ts defines its functions. */
  readonly oracle: string;
  readonly broken?: Readonly<Record<string, RegExp>>;
  readonly unknown?: Readonly<Record<string, RegExp>>;
}

const debian = baseImage();
const ENTER = `mount -t tmpfs tmpfs "$PWD"; cd "$PWD"; mkdir upper work root
  mount -t overlay -o "lowerdir=$0,upperdir=upper,workdir=work" overlay root
  mkdir root/source; touch root/node; mount -o bind,ro "$1" root/source; mount -o bind,ro "$2" root/node; shift 2
  for each in run dev; do mount -t tmpfs -o mode=755 tmpfs root/$each; done; mount -t proc proc root/proc
  cp -a /dev/null /dev/zero /dev/urandom /dev/tty root/dev; mkdir root/dev/pts; mount -t devpts -o ptmxmode=666 devpts root/dev/pts
  ln -s pts/ptmx root/dev/ptmx; ln -s /run/systemd/journal/dev-log root/dev/log
  exec env -i PATH=/usr/sbin:/usr/bin chroot root /node --conditions=@pact-journal/source \\
    /source/apps/pact-node/test/images/signs-driver.ts "$@"`;

const SEEN = 'restart; as root true';
const ACCESS = "account 'required pam_access.so'";
const SLURM_CONF = String.raw`printf 'ClusterName=c\nSlurmctldHost=head\nNodeName=%s\n' $(hostname -s) >/etc/slurm/slurm.conf`;
const ADOPT = `${SLURM_CONF}; account 'sufficient pam_slurm_adopt.so'; ${ACCESS}; access '+:root (sudo):ALL' -:ALL:ALL`;
const everyone = (cause: RegExp) => ({ 'login:root': cause, 'login:ada': cause, 'login:bob': cause });

const CASES: Readonly<Record<string, Case>> = {
  'a misspelled group behind pam_slurm_adopt': {
    setup: ADOPT,
    change: "access '+:root (sudoo):ALL' -:ALL:ALL",
    oracle: 'as root true && ! as ada true',
    broken: { 'login:ada': /only pam_slurm_adopt.so could still admit the user: pam_access/u },
  },
  'a lost line behind pam_slurm_adopt': {
    setup: ADOPT,
    change: 'access -:ALL:ALL',
    oracle: '! as root true',
    broken: { 'login:root': /pam_access/u, 'login:ada': /pam_access/u },
  },
  'pam_slurm_adopt is introduced': {
    change: ADOPT,
    oracle: 'as root true && as ada true',
    unknown: { 'login:bob': /depends on pam_slurm_adopt/u },
  },
  'pam_slurm_adopt is required of administrators too': {
    change: `${SLURM_CONF}; account 'required pam_slurm_adopt.so'`,
    oracle: 'as root true && ! as ada true',
    broken: { 'login:ada': /pam_slurm_adopt/u },
    unknown: { 'login:bob': /pam_slurm_adopt/u },
  },
  'a rule in a file that the PAM stack links to': {
    setup: 'mv /etc/pam.d/common-account /etc/any; ln -s /etc/any /etc/pam.d/common-account',
    change: 'echo account required pam_succeed_if.so user ingroup root:sudoo:bob >>/etc/any',
    oracle: '! as ada true',
    broken: { 'login:ada': /pam_succeed_if/u },
  },
  'a wrong network, with a login in the log': {
    setup: `${ACCESS}; ${SEEN}; as bob true`,
    change: 'access +:ALL:10.78.0.0/16 -:ALL:ALL',
    oracle: '! as root true',
    broken: everyone(/pam_access/u),
  },
  'a wrong network, without a login in the log': {
    setup: ACCESS,
    change: 'access +:ALL:10.78.0.0/16 -:ALL:ALL',
    oracle: '! as root true',
    unknown: everyone(/client's address/u),
  },
  'a network to which the node has no route': {
    setup: ACCESS,
    change: 'access +:ALL:10.79.0.0/16 -:ALL:ALL',
    oracle: '! as root true',
    broken: everyone(/pam_access/u),
  },
  'the right host, without a login in the log': {
    setup: `${ACCESS}; sshd_has 'UseDNS yes'`,
    change: 'access +:ALL:head -:ALL:ALL',
    oracle: 'as root true',
    unknown: everyone(/client's address/u),
  },
  'TCP wrappers admit only the right host': {
    setup: `${SEEN}; as bob true`,
    change: 'echo sshd: 10.77.1.1 >/etc/hosts.allow; echo ALL: ALL >/etc/hosts.deny',
    oracle: 'as root true',
  },
  'TCP wrappers admit only a wrong host': {
    setup: `${SEEN}; as bob true`,
    change: 'echo sshd: 10.77.1.9 >/etc/hosts.allow; echo ALL: ALL >/etc/hosts.deny',
    oracle: '! as root true',
    broken: everyone(/refused/u),
  },
  "root is admitted only at the node's address and second port": {
    setup: SEEN,
    change:
      "sshd_has 'Port 2222' 'Port 22' 'PermitRootLogin no' 'Match LocalAddress 10.77.1.2 LocalPort 22' 'PermitRootLogin yes'",
    oracle: 'as root true',
  },
  'SetEnv breaks the PATH': {
    change: "sshd_has 'SetEnv PATH=/opt/slurm/bin:$PATH'",
    oracle: '! as root ls',
    broken: everyone(/the PATH lacks ls/u),
  },
  "the user's startup files do not run, whatever a Match block sets": {
    change:
      "sshd_has 'Match User bob' 'SetEnv A=b' 'PermitUserRC yes'; mkdir -m 777 /run/ran; echo touch /run/ran/it | tee ~bob/.bashrc ~bob/.profile >~bob/.ssh/rc",
    oracle: '! test -e /run/ran/it && as bob test -e /run/ran/it',
  },
  'only administrators are admitted': {
    change: "sshd_has 'AllowGroups root sudo'",
    oracle: '! as bob true',
    broken: { 'login:bob': /AllowGroups/u },
  },
  'a wrong path of the sftp server': {
    change: "sed -i 's,/usr/lib/openssh,/usr/libexec,' /etc/ssh/sshd_config",
    oracle: 'copy -O && ! copy',
    broken: everyone(/file transfers fail: sftp/u),
  },
  'a greeting in every shell': {
    change: "sed -i '1i echo Maintenance' /etc/bash.bashrc",
    oracle: '! copy',
    broken: everyone(/the shell prints "Maintenance"/u),
  },
  'a greeting in login shells, and one session per connection': {
    change: "echo echo Welcome >/etc/profile.d/hello.sh; sshd_has 'MaxSessions 1' 'Banner /etc/issue'",
    oracle: 'copy',
  },
  'a lockout on a node without an SSH client': {
    setup: 'mv /usr/bin/ssh /ssh',
    change: 'echo ALL: ALL >/etc/hosts.deny',
    oracle: 'mv /ssh /usr/bin && ! as root true',
    broken: { 'login:sshd': /does not answer on port 22/u },
    unknown: { login: /the node has no ssh/u },
  },
  'a closed /tmp': {
    kind: 'user',
    change: 'chmod 755 /tmp',
    oracle: '! as bob mktemp',
    broken: { 'user:/tmp': /Permission denied/u },
  },
  'a wrong name server': {
    kind: 'host',
    change: 'echo nameserver 10.77.1.1 >/etc/resolv.conf',
    oracle: 'as root true',
    broken: { 'host:/etc/resolv.conf': /no response from 10.77.1.1/u },
  },
  'sudo leaves no log, recording or mail': {
    kind: 'sudo',
    setup: String.raw`printf '#!/bin/sh\ntouch /srv/mail\n' >/mailer; chmod +x /mailer
      printf 'Defaults logfile=/srv/log, mail_always, mailerpath=/mailer\nDefaults:ada log_output, iolog_dir=/srv/io\n' >/etc/sudoers.d/logs`,
    change: ':',
    oracle: 'test -z "$(ls /srv)" && as ada sudo ls /srv/log /srv/io',
  },
  'sudo cannot reach a new log server': {
    kind: 'sudo',
    change: "echo 'Defaults log_output, !ignore_iolog_errors, log_servers=127.0.0.1:1' >/etc/sudoers.d/logs",
    oracle: '! as ada sudo true',
    broken: { 'sudo:root': /log|connect/u },
  },
  'a replaced module does not hide a broken stack of sudo': {
    kind: 'sudo',
    setup: 'echo account sufficient pam_exec.so /bin/false >>/etc/pam.d/sudo',
    change: 'echo account required pam_succeed_if.so uid eq 0 >>/etc/pam.d/sudo',
    oracle: '! as ada sudo true',
    broken: { 'sudo:ada': /only pam_exec.so/u },
  },
};

const matching = (causes: Case['broken'] = {}) =>
  Object.fromEntries(Object.entries(causes).map(([name, cause]) => [name, expect.stringMatching(cause)]));

it.for(Object.entries(CASES))('%s', { timeout: 240_000 }, async ([, each]) => {
  const { kind = 'login', setup = '', change, oracle, broken, unknown } = each;
  const cwd = mkdtempSync(join(tmpdir(), 'pact-signs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const paths = [debian, join(import.meta.dirname, '../../../../..'), process.execPath];
  const { stdout, stderr } = await promisify(execFile)(
    'unshare',
    ['--net', '--mount', '--pid', '--kill-child', 'sh', '-ec', ENTER, ...paths, kind, setup, change, oracle],
    { cwd },
  );
  expect(JSON.parse(stdout), stderr).toEqual({
    broken: matching(broken),
    unknown: matching(unknown),
    oracle: 0,
  });
});
