/** A node that adopts the offered updates, and then reverts them. */
import { expect } from 'vitest';
import { declaring } from '../../../../tests/system/node/declaring.ts';

export const SAVED = '/var/lib/pact-node/packages';

/** Like `declaring`, for a file with up to `tests` tests. */
export function adopting(tests: number) {
  const site = declaring(tests);
  const { ends, name, pact } = site;

  /** Returns a function that reverts the adoption on the node. */
  async function adopt() {
    expect(await ends('updates', 1)).not.toContain('cannot be reverted');
    const output = await pact('updates', 'adopt', '--vcluster', name(), '--now');
    await ends('apply', 0);
    return async () => {
      await pact('rollback', '--change', /committed (\d+)/u.exec(output)?.[1] ?? output, '--now');
      await ends('apply', 0);
    };
  }

  async function adoptAndRevert(): Promise<void> {
    const revert = await adopt();
    await revert();
  }

  return { ...site, adopt, adoptAndRevert };
}
