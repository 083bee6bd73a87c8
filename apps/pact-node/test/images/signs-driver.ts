/** Runs inside the container of signs.test.ts. It compares the vital signs around a change, and prints the results as JSON. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { Bundle } from '../../src/bundle/bundle.ts';
import { checkSigns } from '../../src/signs/after.ts';
import { recordSigns } from '../../src/signs/before.ts';
import { SIGNS } from '../../src/signs/table.ts';
import { hostAt } from '../../src/system/host.ts';

if (process.pid !== 1) throw new Error('this changes the system: run it through signs.test.ts');
const [kind = '', setup = '', change = '', oracle = ''] = process.argv.slice(2);

/** `as USER COMMAND` logs in from the host `head`. */
const FUNCTIONS = `options='-F none -i /key -o BatchMode=yes -o StrictHostKeyChecking=no -o KexAlgorithms=ecdh-sha2-nistp256'
as() { user=$1; shift; ip netns exec head /usr/bin/ssh $options $user@10.77.1.2 "$@"; }
copy() { ip netns exec head scp $options "$@" /key.pub bob@10.77.1.2:/tmp/copy; }
sshd_has() { printf '%s\\n' "$@" >/etc/ssh/sshd_config.d/site.conf; }
access() { printf '%s\\n' "$@" >/etc/security/access.conf; }
account() { printf 'account %s\\n' "$@" >>/etc/pam.d/sshd; }
restart() {
  [ ! -e /run/sshd.pid ] || kill $(cat /run/sshd.pid)
  while [ -e /run/sshd.pid ]; do sleep 0.02; done
  /usr/sbin/sshd -E /run/sshd.log
  until [ -s /run/sshd.pid ]; do sleep 0.02; done
}
`;
/** The container has no journald, so its journalctl prints the log file of sshd. */
const NODE = `mkdir -p /run/sshd /run/pact-node /run/systemd/journal /etc/pact/state
ip link set lo up; ip netns add head; ip link add eth0 up type veth peer name eth0 netns head
ip address add 10.77.1.2/24 dev eth0; ip route add 10.78.0.0/16 dev eth0
ip -n head address add 10.77.1.1/24 dev eth0; ip -n head link set eth0 up
printf '127.0.0.1 localhost\\n10.77.1.1 head\\n10.77.1.2 %s\\n' $(uname -n) >/etc/hosts
echo nameserver 127.0.0.1 >/etc/resolv.conf
printf '#!/bin/sh\\ncat /run/sshd.log\\n' >/usr/bin/journalctl
useradd -m -s /bin/bash -G sudo ada; useradd -m -s /bin/bash bob
echo '%sudo ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/site
ssh-keygen -q -t ecdsa -N '' -f /key
for home in ~root ~ada ~bob; do install -D -m 644 /key.pub $home/.ssh/authorized_keys; done`;

const sh = (script: string): unknown =>
  execFileSync('sh', ['-ec', FUNCTIONS + script], { stdio: ['ignore', 2, 2] });

/** A name server that knows no name. */
const dns = createSocket('udp4', (request, { port, address }) => {
  request.writeUInt16BE(0x8183, 2);
  dns.send(request, port, address);
});

sh(`${NODE}\n${setup}\nrestart`);
await once(dns.bind(53, '127.0.0.1').unref(), 'listening');
const table = Object.fromEntries(Object.entries(SIGNS).filter(([name]) => name === kind));
const header = { sequence: 2, rollout: { id: 1, healthySeconds: 0 } } as Bundle['header'];
const node = { host: hostAt(''), bundle: { header, items: [], contents: new Map() } };
await recordSigns(table, node, {
  origin: { since: 2, rollout: 1 },
  changed: ['file /etc/any'],
  differing: [],
  takenBack: [],
  undoneRollout: undefined,
});
sh(`${change}\nrestart`);
const verdict = await checkSigns(table, node, { canWrite: true, undoes: undefined, accepts: [] });
console.log(
  JSON.stringify({
    broken: Object.fromEntries(verdict?.missing.map(({ name, sentence }) => [name, sentence]) ?? []),
    unknown: Object.fromEntries(verdict?.unchecked.map(({ check, reason }) => [check, reason]) ?? []),
    oracle: spawnSync('sh', ['-c', FUNCTIONS + oracle], { stdio: ['ignore', 2, 2] }).status,
  }),
);
