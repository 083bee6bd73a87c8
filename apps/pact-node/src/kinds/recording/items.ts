/** The configuration that recording needs: the script, and one line in each file that calls it. */
import {
  EDIT,
  field,
  FILE,
  itemFormat,
  OMITTED,
  type BundleItem,
  type EditRules,
  type FieldsOf,
  type ItemOf,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { openFile } from '../../bundle/derived.ts';
import type { Scene } from '../../scene.ts';
import { CALLER_LINES } from '../../sessions/callers.ts';
import { SCRIPT_PATH, scriptFor } from '../../sessions/script.ts';
import { STAGES, unless, type ItemKind } from '../kind.ts';
import { readSystemFile, rewriteSystemFile } from '../paths/places.ts';
import { missingOn } from './needs.ts';

const NAME = 'services pact-node.service: recording';

/** The line comes first, before any `return` or jump. On RHEL, `sudo-i` includes `sudo`, and needs none. */
function edited(path: string, text: string, isWanted: boolean): string {
  const line = CALLER_LINES.get(path) ?? '';
  if (!isWanted || /^session\s+include\s+sudo\s*$/mu.test(text)) return text.replaceAll(line, '');
  return `\n${text}`.includes(`\n${line}`) ? text : line + text;
}

async function edit(scene: Scene, path: string, isWanted: boolean): Promise<void> {
  const text = readSystemFile(scene.host, path);
  if (text === undefined || edited(path, text, isWanted) === text) return;
  await rewriteSystemFile(scene, path, edited(path, text, isWanted));
}

const RECORDER = itemFormat('recorder', { path: field.text, isOn: field.flag('on', 'off') });

/** It keeps no original, so it can share its file with any declaration. */
export const recorderKind: ItemKind<{ readonly path: string }, boolean, never, ItemOf<typeof RECORDER>> = {
  format: RECORDER,
  stage: STAGES.system,
  derive: withRecording,
  declare: ({ path }) => ({ path }),
  observer:
    ({ host }) =>
    ({ path }, { isOn }) => {
      const text = readSystemFile(host, path);
      return text === undefined || edited(path, text, isOn) === text;
    },
  fields: { path: (path, isRight) => unless(isRight, `its line in ${path} has changed`) },
  put: ({ scene, declared, item }) => edit(scene, declared.path, item.isOn),
  restore: ({ scene, declared }) => edit(scene, declared.path, false),
};

const callerItem = (path: string, isOn: boolean): BundleItem =>
  RECORDER.make(
    { id: `recorder-${isOn ? 'on' : 'off'}${path.replaceAll('/', '-')}`, name: isOn ? NAME : '', jobs: [] },
    { path, isOn },
  );

/** Hides the line from the patterns of declared lines or a block. */
function sparingLine(item: ItemOf<typeof EDIT>): BundleItem {
  const spare = (pattern: string): string => `^(?!.*${SCRIPT_PATH})[^]*?(?:${pattern})`;
  const sparing = <Rules extends EditRules>(rules: Rules): Rules => ({
    ...rules,
    replaces: rules.replaces?.map(spare),
    before: rules.before && spare(rules.before),
    after: rules.after && spare(rules.after),
    parts: rules.parts?.map(sparing),
  });
  return EDIT.changed(item, { rules: sparing(item.rules) });
}

/** Adds these items to the bundle if its policy records sessions. A declared content of one of the files gets the line too. */
async function withRecording({ host, bundle, state: { originals } }: Scene): Promise<Bundle> {
  const { recordedGroups } = bundle.header;
  const paths = [...CALLER_LINES.keys()];
  if (recordedGroups === undefined) {
    // The undo of a declaration can bring back a file with the line.
    const left = paths.filter(
      (path) =>
        originals.has(path) && !bundle.items.some(({ type, key }) => type === FILE.type && key === path),
    );
    return left.length === 0
      ? bundle
      : { ...bundle, items: [...bundle.items, ...left.map((path) => callerItem(path, false))] };
  }
  const contents = new Map(bundle.contents);
  const stored = (path: string, text: string): FieldsOf<typeof FILE> => {
    const content = Buffer.from(text, 'latin1');
    const file = openFile(path, content);
    contents.set(file.sha256, content);
    return file;
  };
  const declared = bundle.items.map((item) => {
    if (!paths.includes(item.key)) return item;
    const [lines, text] = [EDIT.read(item), contents.get(FILE.read(item)?.sha256 ?? '')?.toString('latin1')];
    if (text === undefined) return lines ? sparingLine(lines) : item;
    return FILE.changed(item, { sha256: stored(item.key, edited(item.key, text, true)).sha256 });
  });
  const own = [
    FILE.make({ id: 'file-recorder', name: NAME, jobs: [] }, stored(SCRIPT_PATH, scriptFor(recordedGroups))),
    ...paths.map((path) => callerItem(path, true)),
    ...(host.isLive ? await missingOn(host) : []).map((need, at) =>
      OMITTED.make(
        { id: `omitted-recorder-${String(at)}`, name: `${NAME} needs ${need}`, jobs: [] },
        { reason: 'records are incomplete' },
      ),
    ),
  ];
  return { ...bundle, items: [...declared, ...own], contents };
}
