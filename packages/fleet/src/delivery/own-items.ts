/** Decides whether a problem of a node concerns the items of a change. */
import { fileSpecOf, unitOf } from '@pact-journal/boot-files/internal/translation';
import { DELTA_KINDS, type JournalState, type StateDelta } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';

/** Returns the names of the items as a node sends them in a header, and of the units that their files restart or reload. */
export function itemsIn(deltas: readonly StateDelta[]): ReadonlySet<string> {
  const names = deltas.flatMap((delta) => {
    const specs = delta.files.flatMap(({ spec, previous_spec }) => [spec ?? [], previous_spec ?? []].flat());
    const named = specs
      .map((spec) => fileSpecOf({ value: null, spec }))
      .flatMap(({ reload = [], restart = [] }) => [...reload, ...restart]);
    return [
      ...DELTA_KINDS.flatMap((kind) => delta[kind].map(({ key }) => `${kind} ${key}`)),
      // A node reports all parts of a path under that path.
      ...delta.files.map(({ key }) => `files ${key.replace(/#[\w-]+$/u, '')}`),
      ...[...named, ...delta.services.map(({ key }) => key)].map((unit) => `services ${unitOf(unit)}`),
    ];
  });
  return new Set(
    names.flatMap((name) => [
      name,
      Buffer.from(name)
        .toString('latin1')
        .replaceAll(/[^ -{]/gu, '?'),
    ]),
  );
}

/** Returns true for an item that templates can read. */
export const isTemplateInput = (name: string): boolean =>
  name.startsWith('network ') || name.startsWith(`files ${VARIABLES_FOLDER}`);

/** The output of a template can change without an entry for its node. */
export function isTemplate(state: JournalState, Node: string, name: string): boolean {
  const item = name.startsWith('files ')
    ? state.effectiveItem({ Node }, 'files', name.slice('files '.length))
    : undefined;
  return item?.spec !== undefined && 'template' in item.spec;
}
