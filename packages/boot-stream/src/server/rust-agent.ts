/** What the Rust `pact-agent` needs in another form than other clients. */
import type {
  DeltaItem,
  EffectiveItem,
  JournalView,
  StateDelta,
  VClusterId,
} from '@pact-journal/journal-state';
import { overlayContentOf } from '@pact-journal/overlay-builder';

/** The agent sends only the name of its gRPC library. A program with its own name before that is not the agent. */
export const isRustAgent = (userAgent = ''): boolean => userAgent.startsWith('tonic/');

/** Options for mount(8) and systemd, and defaults. The agent gives all options to the file system, which refuses these. */
const NEEDLESS = /^(?:defaults|nofail|_netdev|auto|nouser|suid|dev|exec|atime|relatime|[xX]-.*|comment=.*)$/u;

/** Returns undefined if the mount can stay as it is. */
function adapted(key: string, { value, spec }: Pick<EffectiveItem, 'value' | 'spec'>): DeltaItem | undefined {
  if (value === null || spec === undefined || !('fs_type' in spec)) return undefined;
  const given: readonly string[] = spec.options.match(/(?:"[^"]*"|[^,])+/gu) ?? [];
  // The agent has no automounter, so it mounts such a file system at once.
  if (given.lastIndexOf('noauto') > given.lastIndexOf('auto') && !given.includes('x-systemd.automount'))
    return { action: 'Remove', key, value: null, previous: value };
  const options = given.filter((option) => option !== 'noauto' && !NEEDLESS.test(option)).join(',');
  return options === spec.options
    ? undefined
    : { action: 'Modify', key, value, previous: value, spec: { ...spec, options } };
}

/** Adapts mounts as values of the node, so that stored overlays keep their bytes. */
export function withAgentMounts(delta: StateDelta, view: JournalView, vclusterId: VClusterId): StateDelta {
  const own = new Set(delta.mounts.map(({ key }) => key));
  const inherited = [...overlayContentOf(view, vclusterId).config.mounts].flatMap(([key, item]) =>
    own.has(key) ? [] : (adapted(key, item) ?? []),
  );
  const mounts = [...inherited, ...delta.mounts.map((item) => adapted(item.key, item) ?? item)];
  return { ...delta, mounts: mounts.sort((one, other) => (one.key < other.key ? -1 : 1)) };
}
