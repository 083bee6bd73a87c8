/** A check that the policy requires must not count as known only because nothing has run it. */
import { coversSign, uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { hasHook } from '../hooks.ts';
import type { Host } from '../system/host.ts';

/** Returns a warning for each one that this node can never run. `readSigns` reports the single signs that it lacks. */
export const impossibleChecks = (host: Host, required: readonly string[]): readonly string[] =>
  required.flatMap((name) => {
    if (name === 'health') return hasHook(host, name) ? [] : uncheckedLine(name, 'the node has no such hook');
    return coversSign(['observer'], name) || (host.hasSystemd && host.isRoot)
      ? []
      : uncheckedLine(name, 'vital signs need systemd and root');
  });
