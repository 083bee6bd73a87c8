/**
 * Starts the commands that scripts call most often from `dist/quick.cjs`. That bundle has its own grpc-js and loads no other
 * package with one. This file imports nothing, because each module costs time: see `pnpm bench startup`.
 */
const fs = process.getBuiltinModule('node:fs');
const path = process.getBuiltinModule('node:path');

/** The commands in the bundle. */
export const QUICK_COMMANDS = 'status log show diff history blame member emergency'.split(' ');

const VALUE_OPTION = /^--(?:context|endpoint|token|token-file|ca|cert|key)$/u;

/** Returns the first argument that is not a global option. After `help`, returns the next one. */
export function wantedCommand(args: readonly string[]): string | undefined {
  const [first, second] = args
    .slice(0, args.includes('--') ? args.indexOf('--') : undefined)
    .filter((arg, at) => !arg.startsWith('-') && !VALUE_OPTION.test(args[at - 1] ?? ''));
  return first === 'help' ? second : first;
}

export const asksForHelp = (args: readonly string[]): boolean =>
  args.some((arg) => ['help', '--help', '-h'].includes(arg));

/** Starts the command of this process. Returns false if the bundle does not have it, or if stack traces are wanted. */
export function startQuickly(bundle = path.join(import.meta.dirname, 'quick.cjs')): boolean {
  const { argv, env, execPath } = process;
  const command = wantedCommand(argv.slice(2)) ?? '';
  if (!QUICK_COMMANDS.includes(command) || asksForHelp(argv) || env['PACT_DEBUG'] || !fs.existsSync(bundle))
    return false;
  const { crc32 } = process.getBuiltinModule('node:zlib');
  const { Script } = process.getBuiltinModule('node:vm');
  const source = fs.readFileSync(bundle);
  const home = env['XDG_CACHE_HOME'] || (env['HOME'] && path.join(env['HOME'], '.cache'));
  const file = home && path.join(home, 'pact-journal', `${command}-${String(crc32(execPath + bundle))}.v8`);
  // V8 compares only the length of the source, and does not detect damage.
  const checksum = (code: Buffer): string => crc32(code, crc32(source)).toString(16).padStart(8, '0');
  const saved = file ? readPrivate(file) : undefined;
  const isIntact = saved !== undefined && saved.toString('latin1', 0, 8) === checksum(saved.subarray(8));
  const cachedData = isIntact ? saved.subarray(8) : undefined;
  const script = new Script(source.toString(), { filename: bundle, cachedData });
  // Node's own compile cache lacks the functions that V8 compiles at their first call.
  if (file && script.cachedDataRejected !== false)
    process.once('exit', (status) => {
      if (status !== 0) return;
      const code = script.createCachedData();
      writePrivate(file, Buffer.concat([Buffer.from(checksum(code)), code]));
    });
  const start = script.runInThisContext() as (require: unknown, filename: string) => void;
  start(process.getBuiltinModule('node:module').createRequire(bundle), bundle);
  return true;
}

/** Returns undefined if the file is missing, or if another user can have written it. */
function readPrivate(file: string): Buffer | undefined {
  try {
    const descriptor = fs.openSync(file, fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK);
    const content = isPrivate(fs.fstatSync(descriptor)) ? fs.readFileSync(descriptor) : undefined;
    fs.closeSync(descriptor);
    return content;
  } catch {
    return undefined;
  }
}

/** Writes only below folders of this user, because sudo can keep the HOME of another one. */
function writePrivate(file: string, content: Buffer): void {
  const temporary = `${file}.${String(process.pid)}`;
  try {
    for (const folder of [path.dirname(path.dirname(file)), path.dirname(file)]) {
      if (!fs.existsSync(folder) && isPrivate(fs.statSync(path.dirname(folder)))) fs.mkdirSync(folder, 0o700);
      if (!isPrivate(fs.statSync(folder))) return;
    }
    try {
      fs.writeFileSync(temporary, content, { flag: 'wx', mode: 0o600 });
      fs.renameSync(temporary, file);
    } finally {
      fs.rmSync(temporary, { force: true });
    }
  } catch {
    // The command works without a cache.
  }
}

const isPrivate = ({ uid, mode }: { readonly uid: number; readonly mode: number }): boolean =>
  uid === process.geteuid?.() && (mode & 0o022) === 0;
