/**
 * Starts the bundle of `bundle-program.ts` with the code that V8 has compiled in earlier runs. Node's own cache lacks the
 * functions that V8 compiles at their first call.
 */
const fs = process.getBuiltinModule('node:fs');
const { cachedDataVersionTag, setFlagsFromString } = process.getBuiltinModule('node:v8');
const { Script } = process.getBuiltinModule('node:vm');

/** This many runs add their functions to a cache. Its first byte counts them. */
const RUNS_MAX = 12;

const folder = `${import.meta.filename}.d`;
const filename = `${folder}/program.js`;
// The tag depends on the flags of V8.
const tag = cachedDataVersionTag();
const cache = `${folder}/${process.argv.includes('serve') ? 'server' : 'commands'}-${tag}.v8`;
const saved = fs.existsSync(cache) ? fs.readFileSync(cache) : undefined;
const script = new Script(fs.readFileSync(filename, 'utf8'), { filename, cachedData: saved?.subarray(1) });
const runs = saved?.[0] ?? 0;

function saveCache(): void {
  if (cachedDataVersionTag() !== tag) return;
  // Containers share the folder, so a process ID would not be unique.
  const temporary = `${cache}.${Math.random()}`;
  try {
    fs.writeFileSync(temporary, Buffer.concat([Buffer.of(runs + 1), script.createCachedData()]));
    fs.renameSync(temporary, cache);
  } catch {
    // Some tests take the disk or the file descriptors away.
  }
}

// Most tests kill their members, so the first run also saves as soon as it has loaded its modules.
if (runs === 0) setImmediate(saveCache);
if (runs < RUNS_MAX)
  process.once('exit', () => {
    // A server changes this flag while it runs.
    setFlagsFromString('--heap-growing-percent=0');
    saveCache();
  });
const start = script.runInThisContext() as (
  require: unknown,
  importUrl: (url: string) => Promise<unknown>,
) => void;
start(process.getBuiltinModule('node:module').createRequire(filename), (url) => import(url));
