#!/usr/bin/env bash
# `.ci/installs.sh git CHECKOUT` and `.ci/installs.sh tarballs OUTPUT`: installs the project with npm in an empty folder,
# and uses it there. OUTPUT is a file with the output of `npm run release`, whose commands run as printed.
set -euo pipefail
checkout=$(realpath "$(dirname "$0")/..")
source=$(realpath "$2")
project=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait; }; rm -rf "$project"' EXIT
trap 'echo "failed: installs.sh, line $LINENO: $BASH_COMMAND"' ERR
cd "$project"
export npm_config_audit=false npm_config_fund=false

case $1 in
  git) npm install --allow-git=all "git+file://$source" ;;
  tarballs)
    libraries=$(sed -n 's|^  npm install \(.*/libraries\)/\*\.tgz.*|\1|p' "$source")
    for name in raft-core raft journal-state journal-client; do
      npm install --prefix "$project/only/$name" "$libraries/$name"/*.tgz
      (cd "only/$name" && node --eval "require('@pact-journal/$name')")
    done
    # The folder of raft-core also has a storage and a transport. The package itself needs neither.
    npm install --prefix "$project/only/core" "$libraries"/raft-core/pact-journal-raft-core-*.tgz
    [ "$(npm ls --prefix only/core --all --parseable | grep -c node_modules)" = 1 ]
    [ ! -e only/raft/node_modules/@pact-journal/journal-state ]
    [ -z "$(find only -name binding.gyp)" ]
    npm install --prefix "$project/only/cli" "$libraries"/journal-cli/*.tgz
    [ ! -e only/cli/node_modules/@pact-journal/raft-core ]
    rm -r only
    grep '^  npm install ' "$source" | bash -ex
    node --input-type=module - "$checkout"/packages/*/ <<'END'
import { readFileSync } from 'node:fs';
for (const folder of process.argv.slice(2)) {
  const { name, engines, exports } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
  // The packages that the server consists of need a newer Node.
  const [, oldest] = /^>=(\d+)/.exec(engines.node);
  if (parseInt(process.versions.node) < Number(oldest)) continue;
  // A package that only its siblings use has no main entry point.
  const internal = Object.keys(exports).filter((path) => path.startsWith('./internal/') && exports[path] !== null);
  for (const path of '.' in exports ? ['.'] : internal) await import(name + path.slice(1));
}
END
    ;;
  *) echo "unknown source $1: use git or tarballs" >&2 && exit 2 ;;
esac

PATH=$project/node_modules/.bin:$PATH
# Both sources can be tested at the same time, in the network of one host.
if [ "$1" = git ]; then port=9543; else port=9643; fi
export PACT_ENDPOINT=127.0.0.1:$port
pact-journal serve --data-dir data --listen-grpc "$PACT_ENDPOINT" --listen-raft "127.0.0.1:$((port + 1))" \
  --listen-metrics "127.0.0.1:$((port + 48))" >server.log 2>&1 &
server=$!
until pact-journal status >/dev/null 2>&1; do
  kill -0 "$server" || { server= && cat server.log && exit 1; }
  sleep 0.2
done

pact-journal capture >captured.json
pact-journal commit --vcluster lab -f captured.json -m baseline
pact-journal boot n1 --vcluster lab --json >booted.json
node - <<'END'
const { equal, ok } = require('node:assert/strict');
const { config } = require('./booted.json');
const items = Object.entries(require('./captured.json')).flatMap(([kind, all]) => all.map((item) => ({ kind, ...item })));
ok(items.length > 100, `only ${items.length} items were captured`);
for (const { kind, key, value } of items) equal(config[kind][key]?.value, value, `${kind} ${key}`);
console.log(`the node boots with all ${items.length} captured items`);
END
