#!/usr/bin/env bash
# `tests/stock-linux/check.sh ROOT`: boots a Debian that gets its configuration only from the journal, as
# docs/guides/stock-linux.md describes for cloud-init. It then drifts, and pact-report corrects and reports that. At the end,
# a capture of ROOT is compared with what was declared.
#
# ROOT is the folder of a Debian with cloud-init, curl and systemd-networkd, and is changed. Needs root, systemd-nspawn,
# iproute2 and dnsmasq.
set -euo pipefail
cd "$(dirname "$0")/../.."

machine=$(realpath "$1")
pact() { node apps/journal-server/bin/pact-journal.js --endpoint "unix:$scratch/journal/local/socket" "$@"; }

# Uses a separate network, because this machine can have the same addresses.
[ "${2-}" = --in-network ] || exec unshare --net "$0" "$1" --in-network

scratch=$(mktemp -d)
programs=()
stop() {
  kill "${programs[@]}" || true
  wait
  rm -rf "$scratch"
}
trap stop EXIT

ip link set lo up
ip link add pact type bridge
ip address add 10.99.9.1/24 dev pact
ip link set pact up
dnsmasq --keep-in-foreground --port=0 --interface=pact --bind-interfaces --dhcp-range=10.99.9.2,10.99.9.2,1h \
  --dhcp-leasefile="$scratch/leases" >"$scratch/dhcp.log" 2>&1 &
programs+=($!)
certs=$scratch/certs
pact certs init --dir "$certs" --members 1 --node n1 --host 10.99.9.1 >/dev/null
node apps/journal-server/bin/pact-journal.js serve --data-dir "$scratch/journal" \
  --tls-cert "$certs/member-1/server.pem" --tls-key "$certs/member-1/server.key" --tls-client-ca "$certs/client-ca.pem" \
  --listen-grpc 10.99.9.1:9443 --listen-boot-http 10.99.9.1:9480 >"$scratch/journal.log" 2>&1 &
programs+=($!)
until pact status >/dev/null 2>&1; do
  kill -0 $! || { cat "$scratch/journal.log"; exit 1; }
  sleep 0.2
done

echo '--- declare the configuration'
cat >"$scratch/check.service" <<'END'
[Service]
ExecStart=/bin/sh /etc/check.sh
[Install]
WantedBy=multi-user.target
END
install_report=$(sed -n '/^curl .*--cacert/,/^chmod/p' docs/guides/stock-linux.md | sed 's/journal.example.org/10.99.9.1/')
cat >"$scratch/check.sh" <<END
cloud-init status --wait
{
  hostname
  cat /proc/sys/net/ipv4/ip_forward /sys/class/net/host0/mtu
  findmnt --noheadings --output FSTYPE /scratch
  cat /etc/motd

  $install_report
  report() { pact-report "\$@" https://10.99.9.1:9443 && echo 'nothing differs'; }
  report
  sysctl --quiet net.ipv4.ip_forward=0
  echo changed >/etc/motd
  systemctl disable --quiet check.service
  report
  report --apply
  cat /proc/sys/net/ipv4/ip_forward
} >/result 2>&1
systemctl poweroff
END
echo 'This is {{node.name}} in rack {{variables.rack}}.' >"$scratch/motd"
pact node assign n1 stock --create
pact set files /etc/systemd/system/check.service --from "$scratch/check.service" --vcluster stock
pact set files /etc/check.sh --from "$scratch/check.sh" --vcluster stock
pact set files /etc/motd --from "$scratch/motd" --template --owner daemon:daemon --vcluster stock
pact set services check.service enabled --vcluster stock
pact set kernel net.ipv4.ip_forward 1 --vcluster stock
pact set mounts /scratch tmpfs --type tmpfs --options size=1m --vcluster stock
pact set mounts /home nas:/home --type nfs --options soft,noauto --vcluster stock
pact set files /opt/site/admins --content ada --mode 0444 --vcluster stock
pact set files /etc/pact/variables/rack --content r17 --node n1
pact set network host0 'ip=10.99.9.2/24 mtu=1400' --node n1

# The image contains the certificate.
install -D --mode=644 "$certs/server-ca.pem" "$machine/etc/pact/server-ca.pem"
install --mode=600 "$certs/node-n1/client.pem" "$machine/etc/pact/node.pem"
install --mode=600 "$certs/node-n1/client.key" "$machine/etc/pact/node.key"

echo '--- boot'
parameters=$(sed -n '/^## With cloud-init/,$ s/^\(ds=nocloud.*\)/\1/p' docs/guides/stock-linux.md | head -n 1)
timeout --kill-after=10 120 systemd-nspawn --quiet --directory="$machine" --register=no --keep-unit --network-bridge=pact \
  --boot "${parameters/journal.example.org/10.99.9.1}" </dev/null >"$scratch/boot.log" 2>&1 || { tail -n 50 "$scratch/boot.log"; exit 1; }
diff - "$machine/result" <<'END'
n1
1
1400
tmpfs
This is n1 in rack r17.
nothing differs
differs: files /etc/motd
differs: kernel net.ipv4.ip_forward
differs: services check.service
corrected: files /etc/motd
corrected: kernel net.ipv4.ip_forward
corrected: services check.service
nothing differs
1
END
pact node list

echo '--- compare a capture of the node with its declared configuration'
node apps/journal-server/bin/pact-journal.js --endpoint 10.99.9.1:9443 --ca "$certs/server-ca.pem" --cert "$certs/node-n1/client.pem" \
  --key "$certs/node-n1/client.key" boot n1 --json >"$scratch/declared.json"
pact capture --root "$machine" --identity >"$scratch/captured.json"
node --input-type=module - "$scratch" <<'END'
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';

const read = (name) => JSON.parse(readFileSync(`${process.argv[2]}/${name}.json`, 'utf8'));
const { config } = read('declared');
const captured = read('captured');
const wrong = Object.entries(config).flatMap(([kind, items]) =>
  Object.entries(items).filter(([key, { value, spec }]) => {
    const found = captured[kind].find((item) => item.key === key);
    return found?.value !== value || !isDeepStrictEqual(found.spec, spec);
  }),
);
const count = Object.values(config).flatMap(Object.keys).length;
console.log(`${count} declared items, ${wrong.length} differences`);
for (const [key] of wrong) console.log(key);
process.exitCode = count > 0 && wrong.length === 0 ? 0 : 1;
END
