/** The configuration that recording needs: the script, and one line in each file that calls it. */
import { hash } from 'node:crypto';
import { chmodSync, chownSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { ifReadable } from '@pact-journal/host-capture/internal/readers';
import { parseItem, SEPARATOR, type Bundle, type BundleItem } from '../bundle/bundle.ts';
import { unless, type ItemKind, type Scene } from '../kinds/kind.ts';
import { replacePath } from '../kinds/paths/places.ts';
import type { NodeRecords } from '../state/records.ts';
import type { Host } from '../system/host.ts';
import { CALLER_LINES } from './callers.ts';
import { missingOn } from './needs.ts';
import { SCRIPT_PATH, scriptFor } from './script.ts';

const NAME = 'services pact-node.service: recording';

const bytesOf = ({ root }: Host, path: string): string | undefined =>
  ifReadable(() => readFileSync(root + path, 'latin1'));

/** The line comes first, before any `return` or jump. On RHEL, `sudo-i` includes `sudo`, and needs none. */
function edited(path: string, text: string, isWanted: boolean): string {
  const line = CALLER_LINES.get(path) ?? '';
  if (!isWanted || /^session\s+include\s+sudo\s*$/mu.test(text)) return text.replaceAll(line, '');
  return `\n${text}`.includes(`\n${line}`) ? text : line + text;
}

async function edit(scene: Scene, path: string, isWanted: boolean): Promise<void> {
  const { root } = scene.host;
  const text = bytesOf(scene.host, path);
  if (text === undefined || edited(path, text, isWanted) === text) return;
  const real = realpathSync(root + path);
  if (!real.startsWith(`${root}/`)) throw new Error(`${path} is a link that leaves the image`);
  const { mode, uid, gid } = statSync(real);
  await replacePath(scene, real.slice(root.length), (temporary) => {
    writeFileSync(temporary, edited(path, text, isWanted), { encoding: 'latin1', flush: true });
    chownSync(temporary, uid, gid);
    chmodSync(temporary, mode);
  });
}

/** Arguments: the path, and `on` or `off`. It keeps no original, so it can share its file with any declaration. */
export const recorderKind: ItemKind<{ readonly path: string }, boolean> = {
  declare: ({ args: [path = ''] }) => ({ path }),
  observer:
    ({ host }) =>
    ({ path }, { args }) => {
      const text = bytesOf(host, path);
      return text === undefined || edited(path, text, args[1] === 'on') === text;
    },
  fields: { path: (path, isRight) => unless(isRight, `its line in ${path} has changed`) },
  put: ({ scene, declared, item }) => edit(scene, declared.path, item.args[1] === 'on'),
  restore: ({ scene, declared }) => edit(scene, declared.path, false),
};

const itemOf = (...fields: readonly string[]): BundleItem => parseItem(fields.join(SEPARATOR));
const callerItem = (path: string, state: 'on' | 'off'): BundleItem =>
  itemOf(
    `recorder-${state}${path.replaceAll('/', '-')}`,
    'recorder',
    state === 'on' ? NAME : '',
    '',
    path,
    state,
  );

/** Hides the line from the patterns of declared lines or a block. */
function sparingLine({ line, args: [, , , , , json = ''] }: BundleItem): BundleItem {
  const spare = (pattern: string): string => `^(?!.*${SCRIPT_PATH})[^]*?(?:${pattern})`;
  const rules = JSON.stringify(JSON.parse(json), (key, value: unknown) =>
    /^(?:before|after|\d+)$/u.test(key) ? spare(String(value)) : value,
  );
  return parseItem(line.replace(json, () => rules));
}

/** Adds these items to the bundle if its policy records sessions. A declared content of one of the files gets the line too. */
export async function withRecording(host: Host, bundle: Bundle, { originals }: NodeRecords): Promise<Bundle> {
  const { recordedGroups } = bundle.header;
  const paths = [...CALLER_LINES.keys()];
  if (recordedGroups === undefined) {
    // The undo of a declaration can bring back a file with the line.
    const left = paths.filter(
      (path) =>
        originals.has(path) && !bundle.items.some(({ type, args }) => type === 'file' && args[0] === path),
    );
    return left.length === 0
      ? bundle
      : { ...bundle, items: [...bundle.items, ...left.map((path) => callerItem(path, 'off'))] };
  }
  const contents = new Map(bundle.contents);
  const store = (text: string): string => {
    const content = Buffer.from(text, 'latin1');
    const sha256 = hash('sha256', content);
    contents.set(sha256, content);
    return sha256;
  };
  const declared = bundle.items.map((item) => {
    const [path = '', sha256 = ''] = item.args;
    if (item.type === 'edit' && paths.includes(path)) return sparingLine(item);
    const text =
      item.type === 'file' && paths.includes(path) ? contents.get(sha256)?.toString('latin1') : undefined;
    return text === undefined ? item : parseItem(item.line.replace(sha256, store(edited(path, text, true))));
  });
  const own = [
    itemOf(
      'file-recorder',
      'file',
      NAME,
      '',
      SCRIPT_PATH,
      store(scriptFor(recordedGroups)),
      '644',
      '0:0',
      'public',
    ),
    ...paths.map((path) => callerItem(path, 'on')),
    ...(host.isLive ? await missingOn(host) : []).map((need, at) =>
      itemOf(
        `omitted-recorder-${String(at)}`,
        'omitted',
        `${NAME} needs ${need}`,
        '',
        'records are incomplete',
      ),
    ),
  ];
  return { ...bundle, items: [...declared, ...own], contents };
}
