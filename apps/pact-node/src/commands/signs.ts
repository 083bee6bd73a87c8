/** The command signs. */
import { loadStored } from '../bundle/store.ts';
import type { Invocation } from '../invocation.ts';
import { ExitError, print, say } from '../messages.ts';
import { hasSigns, readSigns } from '../signs/before.ts';
import { uncheckedLines } from '../signs/sign.ts';
import { SIGNS } from '../signs/table.ts';

export async function commandSigns({ host }: Invocation): Promise<number> {
  if (!hasSigns(host)) throw new ExitError(2, 'only a system that runs systemd has vital signs');
  const bundle = loadStored(host)?.bundle;
  if (bundle === undefined) throw new ExitError(3, 'this node has no configuration yet: run pact-node apply');
  // As before a change of an account, the node tries all that it can.
  const { working, unchecked } = await readSigns(SIGNS, { host, bundle }, ['user root']);
  print([...working.keys()].join('\n'));
  for (const line of uncheckedLines(unchecked)) say(line);
  return 0;
}
