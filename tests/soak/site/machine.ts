/** Runs before each member. It simulates the clock and the disk that `machine.json` in the folder of the run describes. */
import '../../chaos/own-address.ts';

export interface Machine {
  /** From the real time `atMs` on, the machine seems to have slept for `ms` more. */
  readonly sleeps: { readonly atMs: number; readonly ms: number }[];
  /** The data directories without free space. */
  full: readonly string[];
}

const fs = process.getBuiltinModule('node:fs');
const os = process.getBuiltinModule('node:os');
const paths = process.getBuiltinModule('node:path');
const READ_EVERY_MS = 50;

/** Some alarms end after an hour. Timers of that length count the sleep too. */
function hastenTimers(sleptMs: () => number): void {
  const [HOUR_MS, { clearTimeout: clear, setTimeout: set }] = [3_600_000, globalThis];
  Reflect.set(globalThis, 'setTimeout', (action: () => void, ms?: number, ...rest: []) => {
    if (ms !== HOUR_MS) return set(action, ms, ...rest);
    const dueMs = sleptMs() + ms;
    const timer = setInterval(() => {
      if (sleptMs() < dueMs) return;
      clear(timer);
      action(...rest);
    }, 300);
    return timer;
  });
}

function simulate(directory: string): void {
  const [realNow, uptime, { statfs }, { openSync }] = [Date.now, os.uptime, fs.promises, fs];
  let known: Machine = { sleeps: [], full: [] };
  let readAtMs = 0;
  const machine = (): Machine => {
    if (realNow() - readAtMs < READ_EVERY_MS) return known;
    readAtMs = realNow();
    return (known = JSON.parse(
      fs.readFileSync(`${paths.dirname(directory)}/machine.json`, 'utf8'),
    ) as Machine);
  };
  const sleptMs = (): number =>
    machine().sleeps.reduce((sum, { atMs, ms }) => sum + (atMs <= realNow() ? ms : 0), 0);
  Date.now = () => realNow() + sleptMs();
  globalThis.Date = new Proxy(Date, {
    construct: (real, args) => Reflect.construct(real, args.length === 0 ? [Date.now()] : args) as Date,
  });
  os.uptime = () => uptime() + sleptMs() / 1000;
  hastenTimers(sleptMs);
  const isFull = (): boolean => machine().full.includes(directory);
  Reflect.set(fs.promises, 'statfs', async (path: string) => ({
    ...(await statfs(path)),
    bsize: 2 ** 20,
    blocks: 100_000,
    bavail: isFull() ? 1 : 90_000,
  }));
  fs.openSync = (path, flags, mode) => {
    if (flags === 'wx+' && String(path).includes('/snapshots/') && isFull())
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC', errno: -28 });
    return openSync(path, flags, mode);
  };
  process.getBuiltinModule('node:module').syncBuiltinESMExports();
}

// Threads have no arguments.
const flag = process.argv.find((word) => word.startsWith('--data-dir='));
if (flag !== undefined) simulate(flag.slice('--data-dir='.length));
