/**
 * The options that programs have in RHEL 8.2, the oldest system that docs/reference/systems.md names. Add an option only after you
 * have found it in the source or the manual of the version in the comment. Short options are grouped as pact-node writes them.
 */
export const RHEL_8: Readonly<Record<string, string>> = {
  // util-linux 2.32.1
  findmnt: '--noheadings --output --raw --types',
  flock: '--close',
  logger: '--journald -d -t -u',
  mount: '--bind --fstab --internal-only --no-canonicalize --no-mtab --options --rbind -T -a -c -n -o -t',
  nsenter: '--mount --net --wd',
  script: '-qec',
  setpriv: '--bounding-set --clear-groups --inh-caps --init-groups --no-new-privs --regid --reuid',
  setsid: '--fork --wait',
  umount: '-l',
  unshare: '--fork --ipc --kill-child --mount --mount-proc --net --pid --propagation',

  // coreutils 8.30
  base64: '-d -w',
  chcon: '-h -hR',
  chown: '-h -hR',
  cp: '--preserve -a -aH -dR -f -p -t',
  env: '--chdir -i',
  head: '-c -n',
  id: '-G -Gnz -g -u -un',
  install: '-d -m -o',
  ln: '-s',
  mkdir: '-p',
  mktemp: '-p',
  readlink: '-f',
  realpath: '-m',
  rm: '-f -rf',
  stat: '--file-system -f',
  sync: '-f',
  tail: '-n',
  test: '-L -S -d -e -ef -f -ge -gt -n -r -s -t -w -x -z',
  timeout: '--kill-after',

  // systemd 239
  journalctl:
    '--cursor --follow --lines --no-tail --output --output-fields --quiet --since --sync --system --unit -u',
  systemctl:
    '--full --job-mode --no-block --no-legend --no-reload --plain --property --quiet --root --runtime --state --type --value --version',
  'systemd-run': '--collect --property --quiet --scope --service-type --setenv',
  'systemd-socket-activate': '--accept --datagram --inetd -l',
  'systemd-sysctl': '--prefix',
  'systemd-sysusers': '--root',
  'systemd-tmpfiles': '--create',
  udevadm: '--reload',

  // shadow 4.6
  gpasswd: '--add --administrators --delete --remove-password',
  groupadd: '--gid --root --system',
  groupmod: '--gid --root',
  useradd:
    '--comment --expiredate --gid --home --no-create-home --no-log-init --password --root --shell --system --uid',
  usermod: '--comment --expiredate --gid --home --password --root --shell --uid',

  // iproute 5.3
  ip: '-batch -details -force -json -o -oneline',
  ss: '-Hlt -Hlu',

  // OpenSSH 8.0
  sftp: '-F -b -i -o',
  ssh: '-F -M -i -l -o -tt -v',
  'ssh-keygen': '-C -I -N -f -n -q -s -t',
  sshd: '-C -T -ddd -f -h -i -o',

  // sudo 1.8.29
  cvtsudoers: '--output-format',
  sudo: '-S -U -k -l -n',

  // rpm 4.14.2, dnf 4.2.17 and its plugins 4.0.12
  rpm: '--all --checksig --configfiles --erase --eval --file --import --nodeps --nomanifest --noscripts --nosignature --package --query --queryformat --root --verify --whatprovides',
  dnf: `--all --assumeno --assumeyes --available --cacheonly --destdir --disableexcludes --disableplugin --disablerepo --downloadonly
    --exclude --installed --installonly --installroot --list --nobest --queryformat --quiet --reboothint --refresh --security --setopt --verbose`,

  // kmod 25
  modprobe: '--dry-run --first-time --remove --use-blacklist',

  // bash 4.4, which is also `sh`, and its builtins
  bash: '--norc -c -p',
  sh: '-c -ec -lc',
  command: '-v',
  export: '-p',
  mapfile: '-d',
  printf: '-v',
  read: '-r -ra -rd -rt',
  set: '-e -f -o',
  shopt: '-s',
  unset: '-f',

  // glibc 2.28, grep 3.1, findutils 4.6, procps 3.3.15, Perl 5.26 and Python 3.6
  getent: '--service',
  nscd: '--invalidate',
  grep: '-E -F -asHE -e -f -q -qs -vxF',
  find: '-exec -maxdepth -name -path -type -xtype',
  xargs: '-r',
  pgrep: '-ax -f',
  perl: '-C0 -e -ftX -ne -x',
  python3: '-ISc',

  // nftables 0.9.3, iptables 1.8.4, ipset 7.1, firewalld 0.8 and NetworkManager 1.22
  nft: '--file --stateless',
  'iptables-restore': '--noflush -A -D -I -X',
  ipset: '-exist -file',
  'firewall-cmd': '--list-all-zones --panic-off --reload --set-default-zone --zone',
  nmcli: '--wait -g',
  NetworkManager: '--configure-and-quit --no-daemon',

  // grubby 8.40, libselinux 2.9, sssd 2.2 and munge 0.5.13
  grubby: '--default-kernel --set-default',
  matchpathcon: '-V -m -n',
  sss_cache: '--groups --users',
  munged: '--force --group-update-time --key-file --log-file --pid-file --seed-file --socket',
};

/** The options that need a later minor release. The node works without them, and docs/reference/systems.md names each limit. */
export const LATER_RHEL_8: Readonly<Record<string, string>> = {
  // dnf-plugins-core 4.0.19
  dnf: '--services',

  // tpm2-tools 4.0
  tpm2_createprimary: '--attributes --hierarchy --key-algorithm --key-context',
  tpm2_flushcontext: '--transient-object',
  tpm2_readpublic: '--format --object-context --output',
  tpm2_sign: '--format --hash-algorithm --key-context --signature',
};
