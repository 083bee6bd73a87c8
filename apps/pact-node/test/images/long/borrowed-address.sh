#!/bin/bash
# `borrowed-address.sh FOLDER NODE PACT_NODE PACT_JOURNAL`: a node fetches from a member while it has another address than its declared one.
# Run it in new namespaces for networks, mounts and processes.
set -euo pipefail
folder=$1 pact_node=$3
journal=("$2" --conditions=@pact-journal/source "$4")
pact() { "${journal[@]}" --endpoint "unix:$folder/data/local/socket" "$@" >&2; }
accepted() { grep '^Tcp: [0-9]' /proc/net/snmp | cut -d ' ' -f 7; }
addresses() { ip -n node -4 -brief address show dev eth0 | grep -o '10\..*[0-9]'; }

mount -t tmpfs tmpfs /run
mkdir "$folder/etc"
cp -a /etc/{passwd,group} "$folder/etc"
ip netns add node
ip link add member type veth peer name eth0 address 02:00:00:00:00:01 netns node
ip address add 10.99.9.1/24 dev member
ip link set lo up
ip link set member up
ip -n node address add 10.99.9.200/24 dev eth0
ip -n node link set eth0 up

certs=$folder/certs
pact certs init --dir "$certs" --members 1 --host 10.99.9.1
"${journal[@]}" serve --data-dir "$folder/data" --listen-grpc 10.99.9.1:9443 --tls-client-ca "$certs/client-ca.pem" \
  --tls-cert "$certs/member-1/server.pem" --tls-key "$certs/member-1/server.key" >&2 &
cat >"$folder/site.toml" <<'END'
name = "site"
vclusters.cpu = { nodes = "n1" }
nodes.n1.network.eth0.addresses = ["10.99.9.5/24"]
END
until pact status; do kill -0 $!; done
pact apply "$folder/site.toml"
echo 'n1 02:00:00:00:00:01' >"$folder/nodes.txt"
pact node register -f "$folder/nodes.txt"

mkdir "$folder/etc/pact"
cp "$certs/server-ca.pem" "$folder/etc/pact"
echo MEMBERS=10.99.9.1 >"$folder/etc/pact/node.conf"
mount --bind "$folder/etc" /etc
before=$(accepted)
ip netns exec node sh "$pact_node" fetch 2>&1
echo "connections: $(($(accepted) - before))"
echo "addresses: $(addresses)"

# Plays a network manager that configures the declared address while the node has borrowed it.
mkdir "$folder/bin"
cat >"$folder/bin/ip" <<END
#!/bin/sh
$(command -v ip) "\$@" || exit
[ "\$1 \$2" != 'address add' ] || $(command -v ip) address replace 10.99.9.5/24 dev eth0
END
chmod +x "$folder/bin/ip"
rm /etc/pact/node.pem
PATH=$folder/bin:$PATH ip netns exec node sh "$pact_node" fetch 2>&1
echo "with a network manager: $(addresses)"
