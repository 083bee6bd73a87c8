/** The tasks of a worker in tasks.test.ts. */
import { framed } from '../../src/calls/frames.ts';

interface TestPlan {
  readonly shared: { readonly values: readonly { readonly bytes: Uint8Array }[] };
  readonly own: ReadonlyMap<string, Uint8Array>;
}

const seen = new Set<object>();

export function page({ shared, own }: TestPlan) {
  for (const value of shared.values) seen.add(value);
  const headers = { pid: String(process.pid), seen: String(seen.size) };
  return { status: 203, headers, pieces: [...shared.values.map(({ bytes }) => bytes), ...own.values()] };
}

export const message = (plan: TestPlan) => ({ pieces: [framed(Buffer.concat(page(plan).pieces))] });

export const broken = () => Promise.reject(new Error('no way'));
