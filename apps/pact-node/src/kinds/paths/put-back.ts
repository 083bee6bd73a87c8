/** Takes back a change of paths within the run that has made it. */
import type { Stats } from 'node:fs';
import { EDIT, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../../scene.ts';
import { createFile, makeLink, removeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { PathState } from '../../system/outlook.ts';
import { editsPath } from './edit.ts';
import { setAttributes } from './owners.ts';
import { replacePath } from './places.ts';

export interface FormerPath {
  readonly state: PathState;
  readonly stat: Stats | undefined;
}

/** Returns the files in which the node records what it has done to the item's path. They must go back with that path. */
export const recordPathsOf = (host: Host, item: BundleItem): readonly string[] =>
  item.type === EDIT.type ? [editsPath(host, item).slice(host.root.length)] : [];

export async function putBack(scene: Scene, path: string, { state, stat }: FormerPath): Promise<void> {
  if (stat === undefined) return removeFile(scene.host.root + path);
  if (state === undefined) throw new Error('it was neither a file nor a link');
  await replacePath(scene, path, (temporary) => {
    if (!Buffer.isBuffer(state)) return makeLink(state.target, temporary);
    createFile(temporary, (calls, descriptor) => {
      calls.write(descriptor, state);
      setAttributes(calls, descriptor, stat.mode, stat);
      calls.fsync(descriptor);
    });
  });
}
