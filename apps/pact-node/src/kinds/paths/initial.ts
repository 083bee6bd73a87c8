/** A file that belongs to other programs once it exists. The node replaces or removes it only while it has its declared content. */
import { FILE, INITIAL, LINK, parseItem } from '@pact-journal/boot-files/internal/protocol';
import { NotApplied, type Sight } from '../kind.ts';
import { subjectOf } from '../mounts/covers.ts';
import type { PathFacts } from './attributes.ts';
import { fileKind, PATH_METHODS } from './file.ts';
import { foreseeRestoredPath, formerItem, restorePath } from './originals.ts';
import { unknownOwner } from './owners.ts';
import { fingerprintOf } from './places.ts';
import { declaredFingerprint, isSecret } from './rules.ts';

/** Returns true unless another program has changed the file. */
function isOurs({ item, declared, observed, scene }: Sight<{ readonly path: string }, PathFacts>): boolean {
  const applied = parseItem(scene.state.records.get(item.id)?.replaces ?? '');
  const present = fingerprintOf(scene.host.root + declared.path) ?? '';
  return observed.stat === undefined || [item, applied].map(declaredFingerprint).includes(present);
}

export const initialKind: typeof fileKind = {
  ...PATH_METHODS,
  format: INITIAL,
  staysIfLeftOut: (item) => !isSecret(item),
  declare: (item, scene) => fileKind.declare(item, scene),
  async observer(scene, all) {
    const observe = await fileKind.observer(scene, all);
    return (file, item) => {
      const facts = observe(file, item);
      const { line = '', replaces = line } = scene.state.records.get(item.id) ?? {};
      const isOutdated = [parseItem(replaces), formerItem(scene, file.path, FILE.type, LINK.type)]
        .map(declaredFingerprint)
        .some(
          (former = item.sha256) =>
            former !== item.sha256 && former === fingerprintOf(scene.host.root + file.path),
        );
      return { ...facts, isEqual: facts.stat !== undefined && !isOutdated };
    };
  },
  fields: { ...fileKind.fields, mode: () => undefined, owner: () => undefined },
  // The node keeps no copy of a file that it leaves alone.
  circumstances: (sight) =>
    sight.observed.isEqual && !sight.scene.state.originals.has(subjectOf(sight.item))
      ? {}
      : PATH_METHODS.circumstances(sight),
  put(sight) {
    // No later run would correct the owner.
    if (sight.observed.ids === undefined) throw new NotApplied(unknownOwner(sight.declared.owner));
    return fileKind.put(sight);
  },
  async restore(sight, originals) {
    if (isOurs(sight)) await restorePath(sight, originals);
  },
  foreseePut: (sight) => fileKind.foreseePut?.(sight) ?? [],
  foreseeRestore: (sight, originals) => (isOurs(sight) ? foreseeRestoredPath(sight, originals) : []),
};
