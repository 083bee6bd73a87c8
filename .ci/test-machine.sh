# shellcheck shell=bash
# The machine of the system tests. It has the programs of tests/support/programs.ts, and the clone of the first start.

# A real S3 server from conda-forge, because Debian has none. Later versions no longer need Content-MD5.
S3_SERVER=minio-server=2024.12.18.13.15.44
# The tests share this bundle, and the code that V8 compiles for it.
BUNDLE=$CHECKOUT/node_modules/.cache/bundles/ci/pact-journal.mjs
ZSTD=$(realpath --relative-to=. packages/zstd/node_modules/zstd-napi)
# zstd-napi is compiled in a copy, because `npm test` uses the same clone, and must run without it.
NATIVE_ZSTD=--bind=$PACT_CI_DIRECTORY/zstd-napi:$CHECKOUT/$ZSTD

# Builds the image, and installs MinIO.
test_programs() {
  needs host_packages
  provide image tests
  micromamba create --quiet --yes --prefix "$PACT_CI_DIRECTORY/minio" --override-channels --channel conda-forge $S3_SERVER
}

newest_release() { provide release; }

test_machine() {
  needs first_start test_programs newest_release
  new_machine tests user
  compile_zstd
  as_user "node_modules/.bin/node scripts/lib/bundle-program.ts $BUNDLE"
}

# Gives zstd-napi a binary, on $machine and on this host. A binary that this host already has stays.
compile_zstd() {
  local copy=$PACT_CI_DIRECTORY/zstd-napi binary=build/Release/binding.node machine_options=("$NATIVE_ZSTD")
  # No test measures its speed, and optimizing takes most of the time.
  local compile='CFLAGS=-O1 node scripts/build-native.mjs'
  cp -a "$ZSTD" "$copy"
  rm -rf "$copy/build"
  chown -R 1000:1000 "$copy"
  as_user "$compile"
  test -e "$copy/$binary"
  if loads "$PWD/$ZSTD/$binary"; then return; fi
  if loads "$copy/$binary"; then install -D "$copy/$binary" "$ZSTD/$binary"; else bash -c "$compile"; fi
}

loads() { node --eval 'require(process.argv[1])' "$1" 2>/dev/null; }

# on_test_machine SCRIPT
on_test_machine() {
  needs test_machine
  new_machine tests user
  # shellcheck disable=SC2034,SC2054
  machine_options=(
    "$NATIVE_ZSTD"
    --bind-ro="$PACT_CI_DIRECTORY/minio/bin/minio:/usr/bin/minio"
    --bind-ro="${PACT_BUILT_RELEASES:-${XDG_CACHE_HOME:-$HOME/.cache}/pact-journal/releases}:/releases"
    --setenv=PACT_BUILT_RELEASES=/releases
    --setenv=PACT_TEST_BUNDLE="$BUNDLE"
    # For a directory in /tmp, pnpm would start a second store and download every package again.
    --setenv=npm_config_store_dir=/home/user/.local/share/pnpm/store
    # A test would have to be root to mount these.
    --tmpfs=/run/systemd
    --tmpfs=/small:size=256k,mode=1777 --setenv=PACT_TEST_SMALL_DISK=/small
    --tmpfs=/disks/{1,2,3}:size=12m,nr_inodes=1000,mode=1777 --setenv=PACT_TEST_SMALL_DISKS=/disks
  )
  # Node parses the extra certificates at each start.
  offline as_user "unset NODE_EXTRA_CA_CERTS && $1"
}
