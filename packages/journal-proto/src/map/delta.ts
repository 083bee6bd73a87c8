import { DELTA_KINDS, MOUNT_ATTRIBUTES } from '@pact-journal/journal-state';
import type {
  DeltaItem,
  DeltaKind,
  FileSpec,
  MountAttribute,
  MountSpec,
  StateDelta,
} from '@pact-journal/journal-state';
import type * as config from '../gen/pact/config.ts';
import { deltaActionFromWire, deltaActionToWire } from './enums.ts';
import { malformed, nonEmpty, present, WireError } from './errors.ts';

/** The message of each kind. */
interface WireItems {
  readonly mounts: config.MountDelta;
  readonly files: config.FileDelta;
  readonly network: config.NetworkDelta;
  readonly services: config.ServiceDelta;
  readonly kernel: config.KernelDelta;
  readonly packages: config.PackageDelta;
  readonly gpu: config.GpuDelta;
}

/** Converts the items of one kind. `at` is the path of the item, for errors. */
interface Mapping<Wire> {
  toWire(item: DeltaItem, at: string): Wire;
  fromWire(wire: Wire, at: string): DeltaItem;
}

const mounts: Mapping<config.MountDelta> = {
  toWire: (item, at) => ({
    path: item.key,
    action: deltaActionToWire(item.action),
    declared: mountToWire(item.value, mountSpec(item.spec, at), `${at}.spec`),
    actual: mountToWire(item.previous, mountSpec(item.previous_spec, at), `${at}.previous_spec`),
    cleared: [...(item.cleared ?? [])],
  }),
  fromWire: (wire, at) => ({
    action: deltaActionFromWire(wire.action, `${at}.action`),
    ...present('cleared', clearedFromWire(wire.cleared, `${at}.cleared`)),
    key: nonEmpty(wire.path, `${at}.path`),
    previous: wire.actual?.source ?? null,
    ...present('previous_spec', specFromWire(wire.actual)),
    ...present('spec', specFromWire(wire.declared)),
    value: wire.declared?.source ?? null,
  }),
};

function clearedFromWire(names: readonly string[], at: string): readonly MountAttribute[] | undefined {
  if (names.length === 0) return undefined;
  return names.map((name) => {
    const known = MOUNT_ATTRIBUTES.find((attribute) => attribute === name);
    if (known !== undefined) return known;
    throw malformed(at, `of ${MOUNT_ATTRIBUTES.join(', ')}`, name);
  });
}

function mountSpec(spec: MountSpec | FileSpec | undefined, at: string): MountSpec | undefined {
  if (spec === undefined) return undefined;
  if ('source' in spec) return spec;
  throw new WireError('malformed', `${at}.spec`, 'must be a mount: fs_type, source, options and read_only');
}

function mountToWire(
  source: string | null,
  spec: MountSpec | undefined,
  at: string,
): config.MountSpec | undefined {
  if (spec === undefined) {
    return source === null ? undefined : { fsType: '', source, options: '', readOnly: false };
  }
  if (spec.source !== source) throw new WireError('malformed', `${at}.source`, 'must equal the value');
  return { fsType: spec.fs_type, source: spec.source, options: spec.options, readOnly: spec.read_only };
}

/** A mount without a type and options has no spec, only a value. */
function specFromWire(wire: config.MountSpec | undefined): MountSpec | undefined {
  if (wire === undefined || (wire.fsType === '' && wire.options === '' && !wire.readOnly)) return undefined;
  return { fs_type: wire.fsType, source: wire.source, options: wire.options, read_only: wire.readOnly };
}

const MAX_FILE_MODE = 0o7777;

const files: Mapping<config.FileDelta> = {
  toWire: (item, at) => {
    const spec = fileSpec(item.spec, at);
    const before = fileSpec(item.previous_spec, at);
    return {
      path: item.key,
      action: deltaActionToWire(item.action),
      contentHash: item.value ?? undefined,
      mode: spec?.mode,
      owner: spec?.owner,
      previous: item.previous ?? undefined,
      previousMode: before?.mode,
      previousOwner: before?.owner,
      template: spec?.template === true,
      previousTemplate: before?.template === true,
      details: detailsToWire(spec),
      previousDetails: detailsToWire(before),
    };
  },
  fromWire: (wire, at) => {
    const spec = fileSpecFromWire(wire.mode, wire.owner, wire.template, `${at}.mode`);
    const { previousMode, previousOwner, previousTemplate } = wire;
    const before = fileSpecFromWire(previousMode, previousOwner, previousTemplate, `${at}.previous_mode`);
    return {
      action: deltaActionFromWire(wire.action, `${at}.action`),
      key: nonEmpty(wire.path, `${at}.path`),
      previous: wire.previous ?? null,
      ...present('previous_spec', withDetails(before, wire.previousDetails, `${at}.previous_details`)),
      ...present('spec', withDetails(spec, wire.details, `${at}.details`)),
      value: wire.contentHash ?? null,
    };
  },
};

function detailsToWire(spec: FileSpec = {}): config.FileDetails | undefined {
  const { mode: _mode, owner: _owner, template: _template, ...details } = spec;
  if (Object.values<unknown>(details).every((value) => value === undefined)) return undefined;
  const { check, reload, replaces, restart, run, wait_for, ...plain } = details;
  return {
    ...plain,
    reload: reload && { units: [...reload] },
    restart: restart && { units: [...restart] },
    check: check && { texts: [...check] },
    replaces: replaces && { texts: [...replaces] },
    run: run && { texts: [...run] },
    waitFor: wait_for && { units: [...wait_for] },
  };
}

/** Keeps the fields in the order of their names, as the journal does. */
function withDetails(
  spec: FileSpec | undefined,
  details: config.FileDetails | undefined,
  at: string,
): FileSpec | undefined {
  if (details === undefined) return spec;
  const { mode, owner, template } = spec ?? {};
  const fields: { readonly [Name in keyof Required<FileSpec>]: FileSpec[Name] } = {
    after: details.after,
    before: details.before,
    check: details.check?.texts,
    comment: details.comment,
    drain: details.drain,
    edit: wordOf(details.edit, ['attributes', 'block', 'lines'] as const, `${at}.edit`),
    initial: details.initial,
    mode,
    owner,
    part: details.part,
    purge: details.purge,
    reload: details.reload?.units,
    replaces: details.replaces?.texts,
    restart: details.restart?.units,
    run: details.run?.texts,
    syntax: wordOf(details.syntax, ['json', 'liquid'] as const, `${at}.syntax`),
    target: details.target,
    template,
    timeout: details.timeout,
    together: details.together,
    type: wordOf(details.type, ['absent', 'directory', 'link'] as const, `${at}.type`),
    wait_for: details.waitFor?.units,
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

function wordOf<Word extends string>(
  given: string | undefined,
  words: readonly Word[],
  at: string,
): Word | undefined {
  const word = words.find((each) => each === given);
  if (word !== given) throw new WireError('malformed', at, `must be one of ${words.join(', ')}`);
  return word;
}

function fileSpecFromWire(
  mode: number | undefined,
  owner: string | undefined,
  template: boolean,
  at: string,
): FileSpec | undefined {
  if (mode === undefined && owner === undefined && !template) return undefined;
  if (mode !== undefined && mode > MAX_FILE_MODE)
    throw new WireError('outOfRange', at, `must be at most 0o7777, not 0o${mode.toString(8)}`);
  return { ...present('mode', mode), ...present('owner', owner), ...(template ? { template } : {}) };
}

function fileSpec(spec: MountSpec | FileSpec | undefined, at: string): FileSpec | undefined {
  if (spec === undefined) return undefined;
  if (!('source' in spec)) return spec;
  throw new WireError('malformed', `${at}.spec`, "must be a file's: mode, owner and template");
}

type PlainWire<Key extends string, Value extends string> = { action: config.DeltaAction } & {
  [Name in Key]: string;
} & { [Name in Value]?: string | undefined };

/** Returns the conversion for a kind without a spec. The arguments are the names of its fields in the message. */
function plain<Key extends string, Value extends string>(
  key: Key,
  value: Value,
  previous: Value,
): Mapping<PlainWire<Key, Value>> {
  return {
    toWire: (item) =>
      ({
        [key]: item.key,
        action: deltaActionToWire(item.action),
        [value]: item.value ?? undefined,
        [previous]: item.previous ?? undefined,
      }) as PlainWire<Key, Value>,
    fromWire: (wire, at) => ({
      action: deltaActionFromWire(wire.action, `${at}.action`),
      key: nonEmpty(wire[key], `${at}.${key}`),
      previous: wire[previous] ?? null,
      value: wire[value] ?? null,
    }),
  };
}

const plainGpu = plain('key', 'detail', 'previous');
const gpu: Mapping<config.GpuDelta> = {
  toWire: (item, at) => {
    const { key, ...rest } = plainGpu.toWire(item, at);
    return { gpuIndex: gpuIndex(key, at), ...rest };
  },
  fromWire: ({ gpuIndex, ...rest }, at) => plainGpu.fromWire({ key: String(gpuIndex), ...rest }, at),
};

/** Accepts only the canonical form of a number, so that each GPU has one key. */
function gpuIndex(key: string, at: string): number {
  const index = Number(key);
  if (Number.isInteger(index) && index >= 0 && index <= 0xffffffff && String(index) === key) return index;
  throw malformed(`${at}.key`, `a GPU's index such as "0"`, key);
}

const mappings: { readonly [Kind in DeltaKind]: Mapping<WireItems[Kind]> } = {
  mounts,
  files,
  network: plain('interface', 'detail', 'previous'),
  services: plain('name', 'declaredState', 'actualState'),
  kernel: plain('key', 'declaredValue', 'actualValue'),
  packages: plain('name', 'version', 'previous'),
  gpu,
};

function itemsToWire<Kind extends DeltaKind>(
  kind: Kind,
  items: readonly DeltaItem[],
  at: string,
): WireItems[Kind][] {
  const mapping = mappings[kind];
  return items.map((item, index) => mapping.toWire(item, `${at}.${kind}[${index}]`));
}

function itemsFromWire<Kind extends DeltaKind>(
  kind: Kind,
  items: readonly WireItems[Kind][],
  at: string,
): DeltaItem[] {
  if (items.length === 0) return []; // most of the seven kinds are empty
  const mapping = mappings[kind];
  return items.map((item, index) => mapping.fromWire(item, `${at}.${kind}[${index}]`));
}

/**
 * Throws a `WireError` if a message cannot contain the item: a GPU key that is no number, or a spec of another kind.
 */
export function stateDeltaToWire(delta: StateDelta, at = 'state_delta'): config.StateDelta {
  return {
    mounts: itemsToWire('mounts', delta.mounts, at),
    files: itemsToWire('files', delta.files, at),
    network: itemsToWire('network', delta.network, at),
    services: itemsToWire('services', delta.services, at),
    kernel: itemsToWire('kernel', delta.kernel, at),
    packages: itemsToWire('packages', delta.packages, at),
    gpu: itemsToWire('gpu', delta.gpu, at),
  };
}

/** Returns all seven arrays. Throws a `WireError` for an empty key, an unknown action, or a file mode above 0o7777. */
export function stateDeltaFromWire(wire: config.StateDelta, at = 'state_delta'): StateDelta {
  return {
    files: itemsFromWire('files', wire.files, at),
    gpu: itemsFromWire('gpu', wire.gpu, at),
    kernel: itemsFromWire('kernel', wire.kernel, at),
    mounts: itemsFromWire('mounts', wire.mounts, at),
    network: itemsFromWire('network', wire.network, at),
    packages: itemsFromWire('packages', wire.packages, at),
    services: itemsFromWire('services', wire.services, at),
  };
}

/** Returns the kind with this name. Throws a `WireError` if there is none. */
export function deltaKindFromWire(kind: string, field = 'kind'): DeltaKind {
  const known = DELTA_KINDS.find((candidate) => candidate === kind);
  if (known !== undefined) return known;
  throw malformed(field, `one of ${DELTA_KINDS.join(', ')}`, kind);
}
