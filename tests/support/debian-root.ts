/**
 * Builds the Debian systems that tests boot or chroot into. There is one bootstrap, and every other image is a copy of
 * it with more packages. Building needs root and Debian's mirror.
 *
 * An image is cached under the hash of the script that builds it, and appears there only when it is complete. Images are
 * shared between processes and runs, so never change one: copy it, or mount an overlay on it.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { quoted } from '../../scripts/lib/workspace.mjs';

/** The Debian packages that this module needs on the host. */
export const ROOT_TOOLS: readonly string[] = ['ca-certificates', 'debian-archive-keyring', 'mmdebstrap'];

const CACHE = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'pact-journal', 'images');
const AUTHORITIES = '/etc/ssl/certs/ca-certificates.crt';

/** Runs the script $2 in a scratch directory, unless another process has built the image $1 in the meantime. */
const BUILD_ONCE = `[ ! -e "$1" ] || exit 0
  umask 022; rm -rf --one-file-system "$1.build"; mkdir "$1.build"; cd "$1.build"
  unshare --mount --pid --fork --kill-child --mount-proc bash -euc "$2" 2>&1
  mv image "$1"; rm -rf --one-file-system "$1.build"`;

/** Each build gets its own hard links to the lists and packages of earlier builds, so that several can run at once. */
const BORROW_DOWNLOADS = `mkdir -p ../apt/lists ../apt/archives
  flock ../apt cp -alf ../apt/lists image/var/lib/apt/
  flock ../apt cp -alf ../apt/archives image/var/cache/apt/`;
const RETURN_DOWNLOADS = `mkdir -p ../apt/lists ../apt/archives
  for each in lib/apt/lists cache/apt/archives; do
    flock ../apt find image/var/$each -maxdepth 1 -name '*_*' -exec cp -alf -t "../apt/\${each##*/}" {} +
    rm -f image/var/$each/*_*
  done
  rm -f image/var/cache/apt/*.bin`;

/** These options of dpkg apply only during a build. A package that a test installs gets all of its files. */
const WITHOUT_MANUALS = ['man/*.gz', 'info/*', 'doc/*.gz', 'locale/*.mo'].map(
  (pattern) => `path-exclude=/usr/share/${pattern}`,
);

const readIfPresent = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** Returns the release and the mirror of this host if it runs Debian, and otherwise leaves the mirror to mmdebstrap. */
function hostDebian(): { readonly release: string; readonly mirror: string } {
  const defaults = { release: 'bookworm', mirror: '' };
  const system = readIfPresent('/etc/os-release');
  if (!/^ID=debian$/mu.test(system)) return defaults;
  const parts = '/etc/apt/sources.list.d';
  const files = existsSync(parts) ? readdirSync(parts).map((name) => join(parts, name)) : [];
  const sources = ['/etc/apt/sources.list', ...files.sort()].map(readIfPresent).join('\n');
  return {
    release: /^VERSION_CODENAME=(\w+)/mu.exec(system)?.[1] ?? defaults.release,
    mirror: /^(?:URIs: *|deb +(?:\[.*?\] *)?)(\S+)/mu.exec(sources)?.[1] ?? defaults.mirror,
  };
}

/**
 * Returns the directory `image` that a bash script creates. The script runs once, and leaves no mounts or processes
 * behind. A second caller waits for the first. Throws with the end of the script's output if it fails.
 */
export function cachedImage(description: string, script: string): string {
  const image = join(CACHE, digest(script));
  if (existsSync(image)) return image;
  if (process.getuid?.() !== 0) throw new Error(`building ${description} needs root: run this with sudo`);
  process.stderr.write(`building ${description} in ${image} (once) ...\n`);
  mkdirSync(CACHE, { recursive: true });
  const proxies = Object.entries(process.env).filter(([name]) => /_proxy$/iu.test(name));
  const env = {
    ...Object.fromEntries(proxies),
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    LANG: 'C.UTF-8',
    DEBIAN_FRONTEND: 'noninteractive',
  };
  const args = [`${image}.lock`, 'bash', '-euc', BUILD_ONCE, 'bash', image, script];
  const result = spawnSync('flock', args, { env, encoding: 'utf8', maxBuffer: Infinity });
  if (result.error !== undefined) throw result.error;
  if (result.status === 0) return image;
  const lastLines = `${result.stdout}${result.stderr}`.trimEnd().split('\n').slice(-20).join('\n');
  throw new Error(
    `could not build ${description}: check that Debian's mirror is reachable, and that ${ROOT_TOOLS.join(', ')} are installed\n${lastLines}`,
  );
}

/** Returns a minimal Debian with CA certificates and nothing else. It trusts the host's authorities, such as a proxy's. */
export function debianRoot(release: string = hostDebian().release): string {
  const { mirror } = hostDebian();
  return cachedImage(
    `a minimal Debian ${release}`,
    `mmdebstrap --mode=root --variant=minbase --include=ca-certificates --skip=cleanup/apt/lists \\
      ${['force-unsafe-io', ...WITHOUT_MANUALS].map((option) => `--dpkgopt='${option}'`).join(' ')} \\
      ${release} image ${mirror === '' ? '' : quoted(mirror)}
    ${RETURN_DOWNLOADS}
    rm image/etc/dpkg/dpkg.cfg.d/99mmdebstrap
    echo force-unsafe-io >image/etc/dpkg/dpkg.cfg.d/unsafe-io
    # Debian's installer writes this file.
    printf '127.0.0.1 localhost\\n::1 localhost ip6-localhost\\n' >image/etc/hosts
    cp -L ${AUTHORITIES} image${AUTHORITIES} # ${digest(readIfPresent(AUTHORITIES))}`,
  );
}

/** Returns a copy of the image `from` with these packages, and without those that they only recommend. */
export function debianWith(packages: readonly string[], from: string = debianRoot()): string {
  if (packages.length === 0) return from;
  const names = [...new Set(packages)].sort();
  const options = ['force-unsafe-io', ...WITHOUT_MANUALS].map((each) => `-o 'DPkg::Options::=--${each}'`);
  return cachedImage(
    `Debian with ${names.join(', ')}`,
    `cp -a --reflink=auto ${quoted(from)} image
    ${BORROW_DOWNLOADS}
    cp -L --remove-destination /etc/resolv.conf image/etc/
    mount -t proc proc image/proc; mount -t tmpfs -o mode=755 tmpfs image/run; mkdir image/run/lock
    # Packages must neither start their services nor build an initramfs.
    printf '#!/bin/sh\\nexit 101\\n' >image/usr/sbin/policy-rc.d; chmod +x image/usr/sbin/policy-rc.d
    apt() { INITRD=No chroot image apt-get -qq -o Acquire::Languages=none -o Acquire::Retries=3 "$@"; }
    apt update -o APT::Update::Error-Mode=any
    apt install --no-install-recommends -o DPkg::Use-Pty=false ${options.join(' ')} ${names.map(quoted).join(' ')}
    ${RETURN_DOWNLOADS}
    # Each machine that boots the image generates its own ID.
    rm -f image/usr/sbin/policy-rc.d image/var/lib/dbus/machine-id
    [ ! -e image/etc/machine-id ] || : >image/etc/machine-id`,
  );
}
