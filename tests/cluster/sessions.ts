/** The records of logins and commands, with real sshd, sudo and clush. */
import assert from 'node:assert/strict';
import {
  assertOn,
  awaitBoot,
  awaitMembers,
  commitNow,
  reboot,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { MEMBERS } from './members.ts';
import { NODES } from './network.ts';
import { eventually } from './processes.ts';

const NODE = 'cpu003';
const LIMITS = '/etc/security/limits.d/90-hpc.conf';
const CALLERS =
  'etc/bash.bashrc etc/zsh/zshenv etc/csh.cshrc etc/fish/config.fish etc/pam.d/sudo etc/pam.d/sudo-i';

/** Returns an ssh command that offers only this key. */
const sshWith = (key: string, account = 'root'): string =>
  `/usr/bin/ssh -F .ssh/plain -i keys/${key} ${account}@${NODES[NODE].address}`;

/** Waits until the node's timeline has all of these, and returns it. */
function awaitTimeline({ admin }: Cluster, ...wanted: readonly RegExp[]): Promise<string> {
  return eventually(async () => {
    const text = await admin.run(`pact-journal timeline ${NODE}`);
    for (const each of wanted) assert.ok(each.test(text), `${String(each)} is not in:\n${text}`);
    return text;
  });
}

async function setRecording({ admin }: Cluster, groups: readonly string[]): Promise<void> {
  await admin.run(`pact-journal policy set compute --set 'record_sessions=${JSON.stringify(groups)}'`);
  const script = '/etc/pact/record-session';
  const isSet = groups.length === 0 ? `test ! -e ${script}` : `grep -q "'${String(groups[0])}'" ${script}`;
  // `policy set` has no --wait, and a node pauses for up to 30 seconds after an outage.
  for (const node of ['cpu002', NODE] as const)
    await eventually(() => admin.on(node, `${isSet} && flock /run/pact-node/lock true`));
}

/** This check also creates the keys and accounts that the others use. */
export const FIRST_SESSIONS: Checks = {
  async 'sessions: two keys log in as root, and the drift of a file names the owner of one'(cluster) {
    const { admin } = cluster;
    const keys = await admin.run(`mkdir keys; grep -v IdentityFile .ssh/config >.ssh/plain
      for name in alice bob backup carol authority; do ssh-keygen -q -t ed25519 -N '' -C \${name/bob/laptop} -f keys/$name; done
      ssh-keygen -q -s keys/authority -I carol@example.org -n root keys/carol.pub
      cat .ssh/id_ed25519.pub keys/{alice,bob}.pub
      echo 'command="echo only this"' $(<keys/backup.pub); echo cert-authority $(<keys/authority.pub)`);
    const files = {
      '/etc/ssh/authorized_keys/root': { content: `${keys}\n` },
      '/etc/ssh/authorized_keys/dave': { content: `${keys}\n` },
      '/etc/ssh/authorized_keys/erin': { content: `${keys}\n` },
      '/etc/sudoers.d/dave': { content: 'dave ALL=(ALL) NOPASSWD: ALL\n', mode: '0440', restart: 'cron' },
    };
    await admin.on(NODE, "useradd -m -s /bin/bash -p '*' -G staff dave; useradd -m -s /bin/bash -p '*' erin");
    await setRecording(cluster, ['staff']);
    const users = { bob: { uid: 3100, ssh_keys: [await admin.run('cat keys/bob.pub')] } };
    await admin.run(commitNow(NODE, { files, users }, '--wait'));
    await admin.run(
      `${sshWith('alice')} uptime; echo 'echo "# typed" >>${LIMITS}; exit' | ${sshWith('bob')} -tt`,
    );
    const text = await awaitTimeline(
      cluster,
      /ServiceLifecycle .*start cron/u,
      /alice \(by node\) +uptime +\(exit 0\)\n.* bob .* logged in as root from /u,
      /DriftDetected .* files \S+90-hpc.conf .*open sessions: bob \(ssh from [\d.]+\)$/mu,
      /bob .* logged out/u,
    );
    assert.doesNotMatch(text, /typed/u);
    await eventually(async () =>
      assert.match(await admin.run('pact-journal log --type DriftDetected --json'), /90-hpc\.conf/u),
    );
    const history = await admin.run(`pact-journal history files ${LIMITS} --node ${NODE}`);
    assert.equal(history.match(/DriftDetected/gu)?.length, 1, history);
    await admin.run('pact-journal policy set compute --set enforcement_mode=enforce');
    await awaitTimeline(cluster, /AutoConverge .* repaired files \S+90-hpc.conf/u);
    await admin.run('pact-journal policy set compute --set enforcement_mode=observe');
  },
};

export const SESSIONS: Checks = {
  async 'sessions: records name the person, stay text, and leave out ordinary users'(cluster) {
    const { admin } = cluster;
    await admin.run(String.raw`${sshWith('alice', 'erin')} 'bash -s private' <<'EOF'
      logger -t sshd 'Accepted password for root from forged port 1 ssh2'
      logger -t sudo 'dave : PWD=/ ; USER=root ; COMMAND=forged'
      for kind in command sudo unit; do bash /etc/pact/record-session note $kind 0 forged; done
      sudo -n forged || :
EOF
      ${sshWith('alice', 'dave')} 'sudo true --password=hunter2 "a b"; SSH_CLIENT=\  sudo -i true'
      ${sshWith('carol')} 'sudo id; exec sh -c "exit 7"' || test $? = 7
      ${sshWith('bob')} $': "a\nb\e[2J\xff é 100%0A"'
      ${sshWith('bob')} ": $(printf '%0100000d' 0)"
      clush -S -w 'cpu[001-003]' 'test $(hostname -s) != cpu002' || test $? = 1`);
    const text = await awaitTimeline(
      cluster,
      /dave .* sudo true --password=\*\*\* "a b"; .* sudo -i true +\(exit 0\)\n.* dave .* sudo true --password=\*\*\* 'a b'\n.* dave .* sudo -i true\n/u,
      /carol@example.org .*\(exit 7\)\n.* carol@example.org .* sudo id\n/u,
      /: "a\\nb\\u001b\[2J\\xff é 100%0A" +\(exit 0\)/u,
      /\[shortened from 100002 bytes\] : 0+… +\(exit 0\)/u,
    );
    assert.doesNotMatch(text, /forged|private|hunter2|as erin/u);
    await eventually(async () =>
      assert.match(
        await admin.run("pact-journal timeline --grep '!= cpu002'"),
        /^.* cpu\[001-003\] .*exit 1 on cpu002.*$/u,
      ),
    );
  },

  async 'sessions: bash, zsh and tcsh record commands, signals and hangups, and behave as without recording'(
    cluster,
  ) {
    const { admin } = cluster;
    const shells = ['bash', 'zsh', 'tcsh'];
    await admin.on(
      NODE,
      `for shell in ${shells.join(' ')} dash; do useradd -m -s /bin/$shell -p '*' -G staff $shell; cp /etc/ssh/authorized_keys/{dave,$shell}; done
      echo 'exec setsid false' >/tmp/detach`,
    );
    const ssh = `${sshWith('alice', '$shell')} -q -S shell-$shell`;
    const behavior = String.raw`exec 2>&1; for shell in ${shells.join(' ')}; do
      ${ssh} -fNM >/dev/null 2>&1
      for command in 'exit 143' 'kill -KILL $$' "exec sh -c 'kill -INT \$\$'" 'exec sh /tmp/detach' missing \
        'echo $0 $# $SHLVL; env | grep -v -e ^SSH_ -e ^XDG_SESSION | sort; ls /proc/self/fd; grep "^Sig[IB]" /proc/self/status' \
        $'echo "a  \xff é" \\! \'*\' b\\\nc\nsha256sum /proc/$$/cmdline | cut -c-64'; do
        ${ssh} -n "$command" || echo "$command: $?"
      done
      ${ssh} -n "echo $(printf '%0100000d' 0) | wc -c"
      ${ssh} -ntt 'echo terminal >/dev/tty; grep ^SigIgn /proc/self/status; ps -o pid=,sid=,tpgid= $$ | xargs -n 1 | uniq | wc -l'
      echo input | ${ssh} cat
      for copy in scp 'scp -O'; do $copy -F .ssh/plain -o ControlPath=shell-$shell /bin/sh $shell@${NODE}:copy; done
      ${ssh} -n sha256sum copy; ${ssh} -O exit
      ${sshWith('backup', '$shell')} -n anything
    done`;
    const recorded = await admin.run(behavior);
    assert.match(recorded, /^exit 143: 143\nkill -KILL \$\$: 255$/mu);
    await admin.run(`${sshWith('alice', 'dash')} -n true; for shell in ${shells.join(' ')}; do
      read -r < <(exec ${ssh} -ntt 'exec sh -c "echo; exec sleep 1d"'); kill $!
    done`);
    await awaitTimeline(
      cluster,
      /Gap .* ssh commands of dash are not recorded/u,
      ...shells.flatMap((shell) =>
        ['exit 143 .*exit 143', 'kill -KILL .*exit 137', 'sleep 1d.*exit 129', 'forced instead of'].map(
          (text) => new RegExp(` ${shell} .*${text}`, 'u'),
        ),
      ),
    );
    await admin.on(NODE, 'chmod -x /usr/bin/perl');
    await admin.run(`for shell in ${shells.join(' ')}; do ${ssh} -n exit 9 || test $? = 9; done`);
    await admin.on(NODE, 'chmod +x /usr/bin/perl');
    const text = await awaitTimeline(cluster, / bash .*\(exit 9\)[^]* zsh .*exit 9[^]* tcsh .*exit 9/u);
    assert.doesNotMatch(text, /commands of (?:bash|zsh|tcsh)/u);
    await setRecording(cluster, []);
    assert.equal(recorded, await admin.run(behavior));
    await setRecording(cluster, ['staff']);
  },

  async 'sessions: fish records commands, and behaves as without recording'(cluster) {
    const { admin } = cluster;
    await admin.on(
      NODE,
      `useradd -m -s /bin/fish -p '*' -G staff fish; cp /etc/ssh/authorized_keys/{dave,fish}
      echo 'set -gx FROM_SITE "$FROM_SITE+"' >/etc/fish/conf.d/site.fish`,
    );
    const ssh = `${sshWith('alice', 'fish')} -q`;
    const behavior = String.raw`exec 2>&1
      for command in 'exit 143' 'fish -c "exit 3"' 'kill -KILL $fish_pid' missing 'echo $status; env | grep -v -e ^SSH_ -e ^XDG_SESSION | sort'; do
        ${ssh} -n "$command" || echo "$command: $?"
      done
      ${ssh} -ntt 'echo terminal >/dev/tty'; echo input | ${ssh} cat
      for copy in scp 'scp -O'; do $copy -F .ssh/config /bin/sh fish@${NODE}:copy; done
      ${sshWith('backup', 'fish')} -n anything`;
    const recorded = await admin.run(behavior);
    const text = await awaitTimeline(
      cluster,
      / fish .*exit 143 +\(exit 143\)\n.* fish -c "exit 3" +\(exit 3\)\n/u,
      / fish .*kill -KILL/u,
      / fish .*forced instead of/u,
    );
    assert.doesNotMatch(text, /commands of fish/u);
    await setRecording(cluster, []);
    assert.equal(recorded, await admin.run(behavior));
    await setRecording(cluster, ['staff']);
  },

  async 'sessions: commands keep their person while journald is behind'(cluster) {
    const signal = (name: string): string => `systemctl kill -s ${name} systemd-journald`;
    await cluster.admin.run(`ssh ${NODE} '${signal('STOP')}; seq 100 | logger'
      ${sshWith('alice', 'dave')} -n : overtaking; ${sshWith('bob')} -n : overtaking
      ssh ${NODE} ${signal('CONT')}`);
    await awaitTimeline(cluster, / dave .*: overtaking +\(exit 0\)\n.* bob .*: overtaking +\(exit 0\)/u);
  },

  async 'sessions: a command runs while the queue of journald is full'(cluster) {
    const fill =
      'socket S, 1, 2, 0; connect S, pack "S Z108", 1, "/run/systemd/journal/socket"; 1 while send S, "MESSAGE=x\\n", 64';
    await cluster.admin.run(`ssh -fNM -S queue ${NODE} >/dev/null 2>&1
      ssh -S queue ${NODE} 'kill -STOP $(pidof systemd-journald); bash -s' <<'EOF'
        for _ in {1..9}; do perl -e '${fill}'; done
EOF
      ssh -S queue ${NODE} 'kill -CONT $(pidof systemd-journald); : queued'`);
    await awaitTimeline(cluster, /: queued/u);
    await cluster.admin.run(`ssh -S queue -O exit ${NODE}`);
  },

  async 'sessions: with all members down and pact-node killed twice, 1,000 commands arrive once'(cluster) {
    const { admin, members } = cluster;
    for (const address of MEMBERS) await members.crash(address);
    await admin.run(`ssh -fNM -S shared root@${NODE} >/dev/null 2>&1
      run() { seq $1 $2 | xargs -P 4 -I N ssh -S shared root@${NODE} : counted N; }
      crash() { ssh root@${NODE} 'systemctl kill -s KILL pact-node; systemctl restart pact-node'; }
      run 1 300; crash; run 301 700; crash; run 701 1000; ssh -S shared -O exit ${NODE}`);
    for (const address of MEMBERS) members.start(address);
    await awaitMembers(cluster);
    await admin.on(NODE, 'systemctl restart pact-node; : the last one');
    await awaitTimeline(cluster, /the last one/u);
    assert.equal(
      await admin.run(
        `pact-journal op list --node ${NODE} --grep counted | grep -oP 'counted \\K\\d+' | sort -n`,
      ),
      await admin.run('seq 1000'),
    );
    await admin.run('pact-journal verify');
  },

  async 'sessions: a full disk loses no record, and a lost log shows as a gap'(cluster) {
    const { admin } = cluster;
    await admin.on(
      NODE,
      'systemctl stop pact-node; cd /etc/pact; cp -a state /tmp; mount -t tmpfs -o size=4m full state; cp -a /tmp/state .; cat /dev/zero >state/filler || :',
    );
    await admin.on(NODE, 'journalctl --rotate; journalctl --vacuum-time=1us; systemctl start pact-node');
    await admin.on(NODE, ': with a full disk');
    await awaitTimeline(cluster, /Gap .* journald no longer has/u, /with a full disk/u);
    await admin.on(NODE, 'rm /etc/pact/state/filler');
    for (const verb of ['stop', 'start'])
      await admin.on(NODE, `systemctl ${verb} systemd-journald{.socket,-dev-log.socket,.service}`);
    await awaitTimeline(cluster, /Gap .* journald was stopped/u);
  },

  async 'sessions: copies and forced commands work alike, and the end of recording restores the node'(
    cluster,
  ) {
    const { admin } = cluster;
    const behavior = `exec 2>&1
      for copy in 'scp -F .ssh/config' 'scp -O -F .ssh/config' 'rsync -I'; do
        $copy /bin/bash ${NODE}:/tmp/copy; ssh ${NODE} 'sha256sum /tmp/copy; rm /tmp/copy'
      done
      echo 'ls /etc/hosts' | sftp -F .ssh/config -b - ${NODE}
      ${sshWith('backup')} anything; ${sshWith('alice', 'dave')} anything
      ssh ${NODE} 'echo $0 $# $- $SHLVL; umask; trap; env | grep -v ^SSH_ | sort; ls /proc/self/fd; grep ^Sig[IB] /proc/self/status; missing' || echo $?
      ssh ${NODE} 'kill -0 -- -$$'; ssh ${NODE} setsid false
      ssh ${NODE} pgrep -f no-such-program || echo $?`;
    const files = {
      '/etc/ssh/sshd_config.d/90-forced.conf': {
        content: 'Match User dave\nForceCommand echo no $SSH_ORIGINAL_COMMAND\n',
        reload: 'ssh',
      },
      '/etc/pam.d/sudo': { lines: ['session optional pam_exec.so /bin/true'], replaces: ['pam_exec'] },
      '/etc/bash.bashrc': { content: 'export FROM_SITE=$FROM_SITE+\n' },
    };
    await admin.run(commitNow(NODE, { files }, '--wait'));
    const recorded = await admin.run(behavior);
    assert.match(recorded, /^only this\nno anything$/mu);
    await awaitTimeline(
      cluster,
      /backup .* echo only this # forced instead of: anything/u,
      /rsync --server/u,
    );
    // As on RHEL.
    await admin.on(NODE, 'ln -sf bash /bin/sh');
    assert.equal(recorded, await admin.run(behavior));
    await setRecording(cluster, []);
    assert.equal(recorded, await admin.run(behavior));
    for (const path of ['/etc/bash.bashrc', '/etc/pam.d/sudo'])
      await admin.run(`pact-journal unset files ${path} --node ${NODE} --now --wait`);
    await assertOn(
      cluster,
      ['cpu002', NODE],
      `cd /; sha256sum ${CALLERS}`,
      await admin.run(`cd image; sha256sum ${CALLERS}`),
    );
    await awaitTimeline(cluster, /Gap .* the policy has ended the recording/u);
  },

  async 'sessions: a node without a disk records its shutdown and its boot, and reports what recording lacks'(
    cluster,
  ) {
    const { admin } = cluster;
    await setRecording(cluster, ['root']);
    await admin.on(
      NODE,
      `echo LogLevel ERROR >/etc/ssh/quiet; echo Include quiet >/etc/ssh/sshd_config.d/quiet.conf
      echo 'Defaults !pam_session' >/etc/quiet; echo @include /etc/quiet >/etc/sudoers.d/quiet
      mkdir /run/systemd/journald.conf.d; printf '[Journal]\\nStorage=none\\n' >/run/systemd/journald.conf.d/quiet.conf
      systemctl restart pact-node`,
    );
    assert.match(
      await admin.on(NODE, 'pact-node diff || :'),
      /needs PAM sessions in sudo[^]*needs journald[^]*needs the LogLevel/u,
    );
    await awaitTimeline(cluster, /DriftDetected .* recording needs/u);
    await awaitBoot(cluster, [NODE]);
    // A unit that never stops keeps the container, whose network the test removes.
    await admin.try(
      `ssh ${NODE} 'systemd-run -p After=basic.target -p Before=network.target -p "ExecStop=sleep 1d" sleep 1d; poweroff'`,
    );
    await awaitTimeline(cluster, /; poweroff/u);
    await reboot(cluster, NODE);
    await awaitTimeline(cluster, /; poweroff[^]*Boot .* booted Linux/u);
  },
};

/** Prints the time of a login without and with recording. The two alternate, so that other load affects both. */
export const LOGIN_COST: Checks = {
  async 'the cost of recording for ssh NODE true'(cluster) {
    const clients = {
      'default key exchange': '/usr/bin/ssh -F .ssh/default',
      curve25519: '/usr/bin/ssh -F .ssh/default -o KexAlgorithms=curve25519-sha256',
    };
    const times = new Map<string, readonly number[]>();
    await cluster.admin.run('grep -v Algorithms .ssh/config >.ssh/default');
    for (const isOn of [true, false, false, true, true, false]) {
      await setRecording(cluster, isOn ? ['root'] : []);
      for (const [name, ssh] of Object.entries(clients)) {
        const micros = await cluster.admin.run(
          `for _ in {1..11}; do t=\${EPOCHREALTIME/./}; ${ssh} ${NODE} true; echo $((\${EPOCHREALTIME/./} - t)); done`,
        );
        times.set(name + isOn, [...(times.get(name + isOn) ?? []), ...micros.split('\n').map(Number)]);
      }
    }
    for (const name of Object.keys(clients)) {
      const [off = 0, on = 0] = [false, true].map(
        (isOn) => Number(times.get(name + isOn)?.toSorted((a, b) => a - b)[16]) / 1000,
      );
      console.log(
        `${name}: median ${off.toFixed(1)} ms without, ${on.toFixed(1)} ms with recording (${(100 * (on / off - 1)).toFixed(1)} %)`,
      );
    }
  },
};
