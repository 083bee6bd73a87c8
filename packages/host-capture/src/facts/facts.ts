/** The hardware facts of a compute node. They name no single machine, so equal machines have equal facts. */

const NUMBERS = ['cpus', 'sockets', 'cores_per_socket', 'threads_per_core', 'memory_mib', 'gpus'] as const;
const TEXTS = ['cpu_model', 'gpu_models', 'interfaces', 'kernel', 'image'] as const;
export const FACT_NAMES = [...NUMBERS, ...TEXTS] as const;

export type FactName = (typeof FACT_NAMES)[number];
export type HardwareFacts = Readonly<
  Record<(typeof NUMBERS)[number], number> & Record<(typeof TEXTS)[number], string>
>;

const TEXT_LENGTH_MAX = 200;
/** The kernel reserves a little more or less memory at each boot. One module is more than this share. */
const MEMORY_TOLERANCE = 0.005;

/**
 * Returns facts in their normal form, or undefined if one is missing or wrong. A node is not trusted, and templates can print its
 * texts, so each one becomes a single word.
 */
export function parseFacts(given: Readonly<Record<string, unknown>>): HardwareFacts | undefined {
  const facts: Partial<Record<FactName, number | string>> = {};
  for (const name of NUMBERS) {
    const value = given[name];
    const number = typeof value === 'string' || typeof value === 'number' ? Number(value) : NaN;
    const [least, most] = [name === 'gpus' ? 0 : 1, name === 'memory_mib' ? 2 ** 30 : 2 ** 15];
    if (!Number.isInteger(number) || number < least || number > most) return undefined;
    // With ten significant bits, machines of one model share their facts.
    facts[name] =
      name === 'memory_mib' ? number - (number % 2 ** Math.max(0, 22 - Math.clz32(number))) : number;
  }
  for (const name of TEXTS) {
    const text = given[name];
    if (typeof text !== 'string') return undefined;
    facts[name] = text.replaceAll(/[^\w.,:+-]+/gu, '_').slice(0, TEXT_LENGTH_MAX) || 'none';
  }
  return facts as HardwareFacts;
}

/** Returns the header `pact-facts`, such as `cpus=64 sockets=2`. */
export const formatFacts = (facts: HardwareFacts): string =>
  FACT_NAMES.map((name) => `${name}=${String(facts[name])}`).join(' ');

/** Ignores unknown names. */
export const factsIn = (text: string): HardwareFacts | undefined =>
  parseFacts(Object.fromEntries(text.split(' ').map((word) => word.split('=', 2) as [string, string])));

export const isSameFact = (name: FactName, a: number | string, b: number | string): boolean =>
  a === b || (name === 'memory_mib' && Math.abs(Number(a) - Number(b)) <= MEMORY_TOLERANCE * Number(a));

export const changedFacts = (a: HardwareFacts, b: HardwareFacts): readonly FactName[] =>
  FACT_NAMES.filter((name) => !isSameFact(name, a[name], b[name]));
