#!/usr/bin/env bash
# The README's first five minutes, as printed, in a folder that was just cloned: a terminal for the journal and one for
# the commands. Then the journal is stopped and started again, and still has the site.
set -euo pipefail
cd "$1"

started=$EPOCHREALTIME
since() { node -p "(${EPOCHREALTIME} - ${started}).toFixed(1)"; }

# Waits until the output of the last background command has the text, or that command ends.
await_output() {
  until grep -q "$2" "$1"; do
    if ! kill -0 $! 2>/dev/null; then cat "$1"; exit 1; fi
    sleep 0.1
  done
}

# Types `npm start` into a terminal of its own and waits until the journal runs.
start() {
  rm -f /tmp/keyboard && mkfifo /tmp/keyboard
  : >/tmp/screen
  script --quiet --flush --command 'npm start' /tmp/screen </tmp/keyboard >/dev/null &
  exec 3>/tmp/keyboard
  await_output /tmp/screen 'The journal is running'
}
stop() {
  printf '\003' >&3
  exec 3>&-
  wait $!
}

start
echo "ready after $(since) s"
node_modules/.bin/node scripts/readme-tour.ts
echo "the README's tour ended after $(since) s"
# The simplest next step must succeed too, although the test node has no kernel.
./pact-journal set kernel vm.swappiness 10 --node cpu001 --healthy-for 1s --wait | grep 'complete'
if ./pact-journal status | grep -E 'DRIFTED|^ +[0-9]+ failed| on members? [0-9]'; then exit 1; fi
stop

started=$EPOCHREALTIME
start
echo "ready again after $(since) s"
[[ $(./pact-journal boot cpu001) == *'vm.swappiness = 10'* ]] || { echo 'The entries are gone.'; exit 1; }
rm -r site
./pact-journal boot login1 --full | grep /etc/slurm/slurm.conf
stop

# "kill one with kill -9 and go on committing"
./pact-journal dev --nodes 3 >/tmp/cluster &
await_output /tmp/cluster 'A journal with 3 members is running'
eval "$(grep 'export PACT_ENDPOINT' /tmp/cluster)"
kill -9 "$(sed -nE 's/.* leader .* pid ([0-9]+)$/\1/p' /tmp/cluster)"
echo '{"kernel":[{"action":"Add","key":"kernel.panic","value":"10"}]}' | ./pact-journal commit --global -f -
kill -INT $!
wait $!
