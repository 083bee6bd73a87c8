import { SeededRandom } from '../../core/random.ts';
import { isPromise } from '../../runtime/storage/machine-snapshot.ts';

const TIME_ZONES = ['UTC', 'Pacific/Kiritimati', 'America/St_Johns', 'Asia/Kathmandu', 'Pacific/Pago_Pago'];
/** These control the tools of a program, not its state. */
const KEPT_VARIABLES = /^(?:NODE_|DEBUG$|TERM$|TZ$|.*COLOR)/u;

interface Process {
  readonly env?: { TZ?: string | undefined };
}

/** The surroundings are global, so simulations that run at the same time take turns. */
let turn: Promise<unknown> = Promise.resolve();

/** Runs work on a machine that depends only on `seed`: its clocks, random numbers and process. The date varies by decades. */
export function withSurroundings<Value>(
  seed: number,
  work: () => Value | PromiseLike<Value>,
): Promise<Value> {
  const result = turn.then(() => run(seed, work));
  turn = result.catch(() => undefined);
  return result;
}

async function run<Value>(seed: number, work: () => Value | PromiseLike<Value>): Promise<Value> {
  const random = new SeededRandom(seed);
  let time = Math.floor(1e12 * (1 + random.nextFloat()));
  const now = (): number => (time += 1);
  const date = new Proxy(Date, {
    construct: (real, values, target) =>
      Reflect.construct(real, values.length === 0 ? [now()] : values, target) as Date,
  });
  const undo = [
    replace(Date, 'now', now),
    replace(globalThis, 'Date', date),
    replace(performance, 'now', now),
    replace(Math, 'random', () => random.nextFloat()),
    ...varyProcess(random),
  ];
  try {
    const result = work();
    return isPromise(result) ? await result : result;
  } finally {
    for (const each of undo.reverse()) each();
  }
}

/** A browser has no process, and Deno asks for a permission to use it. */
function varyProcess(random: SeededRandom): readonly (() => void)[] {
  const process = Reflect.get(globalThis, 'process') as Process | undefined;
  if (process?.env === undefined || 'Deno' in globalThis) return [];
  const { env } = process;
  const { TZ } = env;
  const value = [undefined, '', String(random.nextInt(100)), 'true'][random.nextInt(4)];
  const varied = new Proxy(env, {
    get: (real, name) =>
      typeof name === 'string' && !KEPT_VARIABLES.test(name) && !(name in Object.prototype)
        ? value
        : (Reflect.get(real, name) as unknown),
  });
  env.TZ = TIME_ZONES[random.nextInt(TIME_ZONES.length)];
  return [
    () => void (TZ === undefined ? delete env.TZ : (env.TZ = TZ)),
    replace(process, 'env', varied),
    replace(process, 'pid', 2 + random.nextInt(30_000)),
  ];
}

function replace(owner: object, name: string, value: unknown): () => void {
  const real = Object.getOwnPropertyDescriptor(owner, name);
  Reflect.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () =>
    void (real === undefined
      ? Reflect.deleteProperty(owner, name)
      : Reflect.defineProperty(owner, name, real));
}
