/**
 * The three servers, as lines of bash for the container. Each line runs in the server's own folder, which has the files in `source`.
 * `$nodes` has the names of the present nodes, and `nodes/NAME` is the root folder of each.
 */
import { argsOf, groupFlags, placeAt, protection, serveArgs } from '../../../../tests/launcher/flags.ts';
import { PACT_NODE } from '../node/container.ts';

export interface Rival {
  readonly name: string;
  /** Its last background job is the server. */
  readonly start: string;
  /** The nodes of one round. A node of a peer needs much more time. */
  readonly nodes: number;
  /** Follows the first round, and repeats the requests of a node `$replays` times. */
  readonly replay?: string;
  readonly boot: string;
  /** Brings {@link CHANGED} to the nodes. */
  readonly change: string;
  /** Closes the connections of the nodes. */
  readonly leave?: string;
}

export const CHANGED = '/etc/site/f1.conf';

const until = (test: string): string => `timeout 300 bash -c "until ${test}; do sleep 0.2; done"`;
const onEachNode = (line: string): string => `printf '%s\\n' $nodes | xargs -P 4 -I NODE ${line}`;

const PLACE = placeAt(1, 'data', 9443);
const SERVE = serveArgs(PLACE, argsOf({ ...groupFlags([PLACE]), ...protection('/bench/certs', 1) }));
const CLI = 'node /checkout/apps/journal-server/dist/cli.js';
const ADMIN = `${CLI} --endpoint=unix:$PWD/data/local/socket`;
const HOSTS = '{% for n in nodes %}{{ n.address }} {{ n.name }}\\n{% endfor %}';
/** An open connection to port 9443 in /proc/net/tcp. */
const CONNECTED = ':24E3 01 ';

export const MEMBER: Rival = {
  name: 'pact-journal',
  start: `${CLI} ${SERVE.join(' ')} >log 2>&1 &
    { echo '[global.files]'; printf '%s\\n' '"/etc/hosts" = { template = true, content = "${HOSTS}" }'
      for file in source/etc/site/*; do echo "\\"\${file#source}\\" = { source = \\"$file\\", secret = false }"; done
      awk '{ print "[nodes." $2 ".network]\\neth0.addresses = [\\"" $1 "/8\\"]" }' source/etc/hosts; } >site.toml
    ${until(`${ADMIN} status`)} && ${ADMIN} apply site.toml && ${ADMIN} node register -f ../hardware`,
  nodes: 100,
  boot: `for node in $nodes; do
      install -D /bench/certs/server-ca.pem nodes/$node/etc/pact/server-ca.pem
      echo MEMBERS=127.0.0.1 >nodes/$node/etc/pact/node.conf
      sed -n "s/^$node //p" ../hardware | install -D /dev/stdin nodes/$node/sys/class/net/eth0/address
    done
    ${onEachNode(`${PACT_NODE} boot --root nodes/NODE`)} && watchers= &&
    for node in $nodes; do ${PACT_NODE} watch --root nodes/$node >>watch.log 2>&1 & watchers+=" $!"; done &&
    ${until(`[ \\$(grep -c '${CONNECTED}' /proc/net/tcp) -ge $(wc -w <<<$nodes) ]`)}`,
  change: `${ADMIN} set files ${CHANGED} --global --content="$(cat source${CHANGED})" &&
    ${until(`diff -q --from-file source${CHANGED} $(printf 'nodes/%s${CHANGED} ' $nodes)`)}`,
  leave: 'kill $watchers; wait $watchers; true',
};

const PUPPET_CONF = `[main]
server = localhost
keylength = 2048
[server]
certname = localhost
autosign = true
environment_timeout = unlimited
reports = none`;
/** One instance warms up fastest. An enrolling agent sometimes stalls until its connection times out. */
const PUPPETSERVER_CONF = `jruby-puppet: { max-active-instances: 1, compile-mode: jit }
profiler.enabled: false
webserver.idle-timeout-milliseconds: 10000
product.check-for-updates: false
dropsonde.enabled: false`;
const JAVA =
  '-Xms2g -Xmx2g -XX:ReservedCodeCacheSize=512m -XX:+UseParallelGC -XX:-UseDynamicNumberOfCompilerThreads';
const AGENT = 'puppet agent --onetime --no-daemonize --no-usecacheonfailure --logdest=console';
const AGENTS = onEachNode(
  `${AGENT} --certname=NODE --vardir=$PWD/state/NODE --ssldir=$PWD/state/NODE/ssl --statedir=$PWD/state/NODE/state --publicdir=$PWD/state/NODE/public`,
);

export const PUPPET: Rival = {
  name: 'puppetserver',
  start: `echo '${PUPPET_CONF}' >/etc/puppet/puppet.conf
    echo '${PUPPETSERVER_CONF}' >/etc/puppet/puppetserver/conf.d/tuning.conf
    sed -i /analytics/d /etc/puppet/puppetserver/services.d/bootstrap.cfg
    sed -i 's/-Xms1g -Xmx1g/${JAVA}/' /etc/default/puppetserver
    echo 'facts: { blocklist: [EC2, GCE, az_metadata, cloud] }' | install -D /dev/stdin /etc/facter/facter.conf
    { echo "\\$root = \\"$PWD/nodes/\\\${trusted['certname']}\\" File { mode => '0644' }"
      echo 'file { [$root, "$root/etc", "$root/etc/site"]: ensure => directory }'
      find source -type f -printf "file { \\"\\$root/%P\\": content => file('$PWD/%p') }\\n"
    } | install -D /dev/stdin /etc/puppet/code/environments/production/manifests/site.pp
    puppetserver foreground >log 2>&1 &
    ${until("grep -q 'ready to handle requests' log")}`,
  nodes: 10,
  replay: 'ruby /checkout/apps/bench/src/alternatives/replay.rb ${nodes%% *} $replays',
  boot: AGENTS,
  change: AGENTS,
};

const ANSIBLE_CFG = `[defaults]
forks = 20
gathering = explicit
interpreter_python = /usr/bin/python3
internal_poll_interval = 0.05
[ssh_connection]
pipelining = true
transfer_method = piped
ssh_args = -F ssh_config -o ControlMaster=auto -o ControlPersist=30m
control_path = /run/ssh-%%n`;
const SSH_CONFIG = `HostName 127.0.0.1
IdentityFile key
UserKnownHostsFile known_hosts
KexAlgorithms curve25519-sha256`;
/** One archive costs much less than one copy per file. */
const PLAYBOOK = `- hosts: all
  vars: { root: "{{ playbook_dir }}/nodes/{{ inventory_hostname }}" }
  tasks:
    - { tags: boot, unarchive: { src: site.tar, dest: "{{ root }}" } }
    - { tags: change, copy: { src: source${CHANGED}, dest: "{{ root }}${CHANGED}", mode: "0644" } }`;
const SSHD = `ssh-keygen -q -t ed25519 -N '' -f key && install -D -m 600 key.pub ~/.ssh/authorized_keys &&
  echo "127.0.0.1 $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts && mkdir -p /run/sshd && /usr/sbin/sshd -o MaxStartups=100`;
/** It is the first process of a PID namespace, so the ssh clients that stay remain its children. */
const CONTROLLER = `LC_ALL=C.UTF-8 unshare --pid --fork bash -c 'while read -r flags <order; do ansible-playbook site.yml $flags >log 2>&1; echo $? >result; done'`;
const play = (tag: string): string =>
  `echo "--tags ${tag} -i \${nodes// /,}," >order && [ $(cat result) = 0 ] || ! cat log`;

export const ANSIBLE: Rival = {
  name: 'ansible',
  start: `echo '${ANSIBLE_CFG}' >ansible.cfg; echo '${SSH_CONFIG}' >ssh_config; echo '${PLAYBOOK}' >site.yml
    ${SSHD} && mkfifo order result && { ${CONTROLLER} & }`,
  nodes: 20,
  boot: `tar -cf site.tar -C source etc && (cd nodes && mkdir $nodes) && ${play('boot')}`,
  change: play('change'),
  leave: onEachNode('ssh -q -S /run/ssh-NODE -O exit NODE'),
};
