/** Notes what the policy makes of packages, what an undo cannot take back, and what some nodes cannot carry out. */
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import type { journal } from '@pact-journal/journal-proto';
import { formatScope, type ComputeNodeId } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import { adoptionNotes, dependencyNote, pinNote } from './downgrades.ts';
import { hostsOf, type Findings } from './findings.ts';
import { lesserClient, type Need } from './needs.ts';
import type { Side } from './side.ts';

export type Note = NonNullable<Effect['notes']>[number];
export interface NodeContacts extends ReadonlyMap<
  string,
  { readonly contact?: journal.NodeContact | undefined }
> {
  /** Some members did not answer. */
  readonly isPartial?: boolean;
  /** Returns true for a node that loses its saved packages with each reboot. */
  readonly isDiskless?: (nodeId: string) => boolean;
}

const NAMES_MAX = 10;
const ONLY_COMPARED =
  'packages are only compared until the policy has manage_packages=true, from the site or "pact-journal policy set"';

const IDLE_HOOK = '/etc/pact/hooks/idle';
const CANNOT_DRAIN = `no way to drain: the rollout fails unless you declare ${IDLE_HOOK}, or the image has it`;

const LASTING: Readonly<Partial<Record<Need, string>>> = {
  run: 'a revert runs a command again, but cannot take back what it has done',
  sudo: 'another rule of sudo that a node had at that path needs `absent` to go',
  tmpfiles: 'a revert cannot take back the contents, ACLs and whole trees that tmpfiles.d has changed',
  udev: 'a revert cannot take back what a udev rule has set',
  package:
    'a revert cannot take back what package scripts have done, or install a version that has left the repository',
  home: 'a home directory stays after a revert, and after its user is removed. An account that a node had before needs `absent` to go',
};

const CANNOT: Readonly<Partial<Record<Need, string>>> = {
  check: 'run the check of',
  edit: 'edit',
  group: 'manage',
  load: 'put into effect',
  mount: 'use options such as nosuid or noatime, and fails at',
  package: 'compare or manage',
  purge: 'purge',
  reboot: 'reboot',
  run: 'run the command of',
  slurm: 'drain or check Slurm, and only writes',
  takeover: 'apply initial, part, wait_for, exclusive or password_variable in',
  updates: 'install the updates, and only writes',
  user: 'manage',
};

const listed = (names: ReadonlySet<string>): string =>
  [...names].slice(0, NAMES_MAX).join(', ') +
  (names.size > NAMES_MAX ? ` and ${String(names.size - NAMES_MAX)} more` : '');

export function managesPackages({ version }: Side, id: ComputeNodeId): boolean {
  const vcluster = version.assignment(id);
  return vcluster !== undefined && version.policy(vcluster).manage_packages === true;
}

function whyNoDrain({ version }: Side, Node: ComputeNodeId): string | undefined {
  const slurm = version.config({ Node }).item('files', SLURM_PATH);
  if (slurm !== undefined && fileSpecOf(slurm).type !== 'absent') return undefined;
  const item = version.config({ Node }).item('files', IDLE_HOOK);
  const spec = item && fileSpecOf(item);
  if (spec === undefined || spec.type === 'absent' || spec.type === 'directory') return CANNOT_DRAIN;
  // A link and an edit keep the mode of another file.
  const mode = spec.mode ?? (spec.type === 'link' || spec.edit !== undefined ? 0o755 : 0o644);
  return (mode & 0o111) === 0 ? `no way to drain: ${IDLE_HOOK} needs a mode such as 0755` : undefined;
}

/** Returns one note per text, with the nodes for which `textOf` returns it. */
function* notesBy(
  topic: Note['topic'],
  needs: Findings['needs'],
  textOf: (need: Need, id: ComputeNodeId) => string | undefined,
): Steps<Note[]> {
  const byText = new Map<string, Set<ComputeNodeId>>();
  for (const [need, { whom }] of needs)
    for (const each of whom)
      for (const id of typeof each === 'string' ? [each] : each.nodes) {
        const text = textOf(need, id);
        if (text !== undefined) byText.set(text, (byText.get(text) ?? new Set<string>()).add(id));
        yield;
      }
  const notes: Note[] = [];
  for (const [text, nodes] of byText) notes.push({ topic, text, ...(yield* hostsOf(nodes)) });
  return notes;
}

/** `rearranged`: the nodes that can have another policy afterwards. */
export function* notesOf(
  findings: Findings,
  before: Side,
  after: Side,
  rearranged: Iterable<ComputeNodeId>,
): Steps<Note[]> {
  const isCompared = (need: Need, id: ComputeNodeId): boolean =>
    need === 'package' && !managesPackages(after, id);
  const adoptionNote = adoptionNotes(before, after);
  const namesOf = (need: Need): string => listed(findings.needs.get(need)?.names ?? new Set());
  const ends: Partial<Record<Need, string>> = {
    unpin: pinNote(namesOf('unpin')),
    undeclare: dependencyNote(namesOf('undeclare')),
  };
  return [
    ...(yield* notesBy('undo', findings.needs, (need, id) => {
      if (need === 'updates') return adoptionNote(id);
      return need in ends && managesPackages(before, id) && managesPackages(after, id)
        ? ends[need]
        : undefined;
    })),
    ...(yield* notesBy('reboot', findings.needs, (need) =>
      need === 'reboot' ? 'each node drains and reboots, and once more after a revert' : undefined,
    )),
    ...(yield* notesBy('reboot', findings.needs, (need, id) =>
      need === 'reboot' ? whyNoDrain(after, id) : undefined,
    )),
    ...(yield* newlyManaged(findings, before, after, rearranged)),
    ...(yield* notesBy('policy', findings.needs, (need, id) =>
      isCompared(need, id) ? ONLY_COMPARED : undefined,
    )),
    ...(yield* notesBy('undo', findings.needs, (need, id) =>
      isCompared(need, id) ? undefined : LASTING[need],
    )),
  ];
}

function* newlyManaged(
  findings: Findings,
  before: Side,
  after: Side,
  candidates: Iterable<ComputeNodeId>,
): Steps<Note[]> {
  const [wanted, unwanted, scopes, nodes] = [new Set(), new Set(), new Set(), new Set<ComputeNodeId>()];
  for (const Node of candidates) {
    yield;
    if (!after.isReadable(Node) || managesPackages(before, Node) || !managesPackages(after, Node)) continue;
    nodes.add(Node);
    for (const layer of after.version.config({ Node }).layers)
      if (scopes.size < scopes.add(formatScope(layer.scope)).size)
        for (const key of layer.keys('packages')) {
          const statement = layer.get('packages', key);
          if (statement) (statement === 'forbidden' ? unwanted : wanted).add(key);
        }
    if (wanted.size + unwanted.size > 0) findings.addNeed('package', 'the declared packages', Node);
  }
  const text = `the declared packages now take effect: up to ${String(wanted.size)} to install, and ${String(unwanted.size)} to remove`;
  return nodes.size === 0 ? [] : [{ topic: 'policy', text, ...(yield* hostsOf(nodes)) }];
}

export function unsupportedNotes(needs: Findings['needs'], contacts: NodeContacts): Steps<Note[]> {
  const lists = new Map(Array.from(needs, ([need, { names }]) => [need, listed(names)]));
  return notesBy('unsupported', needs, (need, id) => {
    const contact = contacts.get(id)?.contact;
    const client = need === 'mount' && contact?.subscribes !== true ? undefined : lesserClient(contact);
    const action = CANNOT[need];
    return client && action && `${client} cannot ${action} ${lists.get(need) ?? ''}`;
  });
}
