/**
 * Functions for all root commands. They run on the host's Node (>= 20.19) before the installation, so this file imports
 * only Node's own modules. Everything after the installation runs on the Node 24 that the workspace pins.
 */
import { spawn, spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, mkdirSync, readFileSync, statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));

/** With this option, the packages of the workspace resolve to their TypeScript sources. */
const SOURCE_CONDITION = '--conditions=@pact-journal/source';
/** Node's cache for compiled sources. Without it, compiling takes longer than most commands. */
export const compileCache = join(root, 'node_modules', '.cache', 'compiled');
/** Size of node_modules and of the package manager's copy of it. */
const INSTALLED_MIB = 1500;
const DISK_FULL = `no space left on the disk while installing: free ${INSTALLED_MIB} MiB, then run this again.`;
/** pnpm writes this copy of the lockfile at the end of each installation, including a plain `pnpm install`. */
const installedLockfile = join(root, 'node_modules', '.pnpm', 'lock.yaml');

/** Prints one line to stderr and ends the command. */
export function fail(message, code = 1) {
  process.stderr.write(`error: ${message}\n`);
  process.exit(code);
}

/**
 * Path of the Node 24 that the workspace brings along, as a package per platform. This is the binary itself: the shell
 * script in node_modules/.bin would not pass on signals.
 */
export function pinnedNode() {
  const platform = `${process.platform}-${process.arch}`;
  const name = platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`;
  return join(root, 'node_modules', name, 'bin', 'node');
}

/** An environment in which children find the pinned Node and the workspace's tools first. */
export function workspaceEnv(extra = {}) {
  return {
    ...process.env,
    PATH: `${join(root, 'node_modules', '.bin')}:${process.env.PATH}`,
    NODE_COMPILE_CACHE: compileCache,
    TURBO_TELEMETRY_DISABLED: '1',
    TURBO_NO_UPDATE_NOTIFIER: '1',
    DO_NOT_TRACK: '1',
    ...extra,
  };
}

/** Runs a command to its end. Returns its exit code, or 1 if a signal ended it, and what it printed. */
export function capture(name, args, options = {}) {
  const defaults = { cwd: root, encoding: 'utf8', env: workspaceEnv(), maxBuffer: 64 * 1024 ** 2 };
  const { error, status, stdout, stderr } = spawnSync(name, args, { ...defaults, ...options });
  return { error, code: status ?? 1, stdout, output: `${stdout ?? ''}${stderr ?? ''}${error ?? ''}` };
}

/**
 * Runs a command to its end and returns its output. If the command fails, shows what it wrote and ends this process.
 */
export function command(name, args, options = {}) {
  const { error, code, stdout, output } = capture(name, args, options);
  if (error !== undefined) throw error;
  if (code === 0) return stdout;
  process.stderr.write(`${output}\n`);
  return fail(`${name} failed; the reason is above.`);
}

/** Runs a command with inherited output. Resolves to its exit code, or 1 if a signal ended it. */
export function run(command, args, options = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: root, stdio: 'inherit', env: workspaceEnv(), ...options });
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** As `run`, but a failure ends this command with the same code. */
export async function runOrExit(command, args, options = {}) {
  const code = await run(command, args, options);
  if (code !== 0) process.exit(code);
}

/** Returns the arguments with which Node runs a TypeScript program of the workspace from its sources. */
export function sourceArgs(entry, ...args) {
  return [SOURCE_CONDITION, join(root, entry), ...args];
}

/** Runs a TypeScript program of the workspace with the arguments of this command, and exits with the same code. */
export function runSource(entry, { args = scriptArgs(), nodeArgs = [] } = {}) {
  const { status } = spawnSync(pinnedNode(), [...nodeArgs, ...sourceArgs(entry, ...args)], {
    stdio: 'inherit',
  });
  process.exitCode = status ?? 1;
}

/** Returns a path as one word for the shell. */
export function quoted(path) {
  return /^[\w/.@+-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

/** This command's arguments, without the `--` that package managers pass on. */
export function scriptArgs() {
  return process.argv.slice(2).filter((arg) => arg !== '--');
}

/**
 * Installs the dependencies from the lockfile, unless they are already installed. Without `nativeZstd`, it saves the
 * minute that compiling zstd-napi can take.
 */
export async function ensureInstalled({ nativeZstd = true } = {}) {
  if (isInstalled()) return;
  requireWritableFolder();
  process.stderr.write('installing dependencies (once, takes about a minute) ...\n');
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const env = {
    ...process.env,
    CI: 'true',
    // Without a network, the default pauses between retries add up to more than a minute of silence.
    npm_config_fetch_retry_mintimeout: '1000',
    npm_config_fetch_retry_maxtimeout: '5000',
  };
  const args = ['--yes', packageManager, 'install', '--frozen-lockfile', '--reporter=append-only'];
  const { error, code, output } = capture('npx', args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  if (error?.code === 'ENOENT')
    fail('npx was not found: install npm, which belongs to Node, then run this again.');
  if (error) fail(`npx could not be started: ${error.message}`);
  if (code !== 0) failInstallation(output);
  if (nativeZstd) command(process.execPath, [join(root, 'scripts', 'build-native.mjs')]);
}

function isInstalled() {
  if (!existsSync(installedLockfile) || !existsSync(pinnedNode())) return false;
  return readFileSync(installedLockfile).equals(readFileSync(join(root, 'pnpm-lock.yaml')));
}

function requireWritableFolder() {
  const modules = join(root, 'node_modules');
  try {
    mkdirSync(modules, { recursive: true });
    accessSync(modules, constants.W_OK);
  } catch (error) {
    if (error.code === 'ENOSPC') fail(DISK_FULL);
    fail(`cannot write to ${root} (${error.code}): copy the project to a folder that you can write to.`);
  }
  const { bavail, bsize } = statfsSync(modules);
  const freeMib = Math.floor((bavail * bsize) / 1024 ** 2);
  if (!existsSync(installedLockfile) && freeMib < INSTALLED_MIB)
    fail(`the disk of ${root} has ${freeMib} MiB free; installing needs ${INSTALLED_MIB} MiB.`);
}

/** Why npm and pnpm fail on a machine that is new to them, and what to do. */
const INSTALL_FAILURES = [
  { pattern: /ENOSPC|no space left/i, advice: DISK_FULL },
  {
    pattern: /SELF_SIGNED_CERT|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY|CERT_|self.signed certificate/,
    advice:
      'npm does not trust the certificate of its registry: name the right authority with ' +
      '`npm config set cafile FILE`, then run this again.',
  },
  {
    pattern:
      /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENETUNREACH|EHOSTUNREACH|ERR_SOCKET_TIMEOUT/,
    advice:
      'the npm registry cannot be reached: check the network, or name a proxy or a mirror with ' +
      '`npm config set proxy URL` or `npm config set registry URL`, then run this again.',
  },
  {
    // npm names the path on a line of its own, pnpm in quotes.
    pattern: /(?:EACCES|EPERM|EROFS)[^]*?(?:\bpath |')(\/[^\n']*)/,
    advice: 'npm cannot write to $1: check who owns it, or set HOME to a folder that you can write to.',
  },
];

function failInstallation(output) {
  // Warnings are about attempts that were repeated.
  const errors = output.replace(/^.*\bwarn\b.*\n/gim, '');
  for (const { pattern, advice } of INSTALL_FAILURES) {
    const match = pattern.exec(errors);
    if (match !== null) fail(advice.replace('$1', () => match[1]));
  }
  process.stderr.write(`${output}\n`);
  fail('the dependencies could not be installed; the reason is above.');
}

/** Builds what has changed for a turbo task. The default is the server's build, which depends on all others. */
export async function ensureBuilt(task = '@pact-journal/journal-server#build') {
  command('turbo', ['run', task, '--output-logs=errors-only']);
}
