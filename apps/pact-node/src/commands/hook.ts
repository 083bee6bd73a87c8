/** The command hook. */
import { callHook } from '../hooks.ts';
import type { Invocation } from '../invocation.ts';
import { ExitError, print, say } from '../messages.ts';
import { readSettings } from '../settings.ts';
import { HOOK_NAMES } from '../system/hook-names.ts';

export async function commandHook(invocation: Invocation): Promise<number> {
  const [given, ...args] = invocation.words ?? [];
  const name = HOOK_NAMES.find((each) => each === given);
  if (name === undefined) throw new ExitError(2, `expected the name of a hook: ${HOOK_NAMES.join(', ')}`);
  // node.conf can export variables for hooks.
  await readSettings(invocation);
  const result = await callHook(invocation.host, name, { env: process.env, timeoutMs: Infinity }, args);
  if (result === undefined) throw new ExitError(2, `this node has no hook ${name}`);
  if (result.status !== 0) say(`the hook ${name} has failed: ${result.output.trim()}`);
  else if (result.stdout !== '') print(result.stdout.trimEnd());
  return Number(result.status !== 0);
}
