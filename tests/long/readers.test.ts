/** Gives each target of `pnpm -C tests fuzz:readers` its seeds, without the fuzzer. */
import { afterAll, expect, it } from 'vitest';
import { member } from '../readers/requests.ts';
import { accepts } from '../readers/target.ts';
import { ALL_TARGETS } from '../readers/targets.ts';

afterAll(async () => (await member()).stop());

it.each(ALL_TARGETS)(
  '$name accepts some seeds, and refuses the others with a typed error',
  async ({ target }) => {
    const accepted: boolean[] = [];
    for (const seed of (await target.seeds()).slice(0, 24))
      accepted.push(await accepts(target, () => target.read(Buffer.from(seed))));
    expect(accepted).toContain(true);
  },
);
