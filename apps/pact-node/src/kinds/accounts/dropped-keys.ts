/** Reports a key that a declaration has dropped, while a file of its user still has it. The node changes no such file. */
import { parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { contentOf } from '../../bundle/bundle.ts';
import { derivedFile, type DerivedItem } from '../../bundle/derived.ts';
import { failedWith, messageOf } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import { readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { readUserFile } from '../../system/user-files.ts';
import { NOTE, PROBLEM } from '../reports.ts';
import { remoteRows, rowsOf } from './database.ts';
import { USER } from './items.ts';
import { KEYS_FOLDER } from './logins.ts';
import { isRightDropped } from './rights.ts';
import { hasSshd, settingOf, settingsFor } from './sshd.ts';

const keysIn = (text: string): readonly string[] =>
  text.replaceAll(/^\s*#.*/gmu, '').match(/\bAAAA[\w+/]{40,}/gu) ?? [];
const idOf = (user: string, key = ''): string => `dropped-key ${user} ${key}`;

/** The keys that each user loses in the run, with those that are still reported. */
const formerKeys = cached<Scene['state'], Map<string, readonly string[]>>(() => new Map());

/** `row`: the user's line in passwd. */
async function filesOf(host: Host, user: string, row: readonly string[]): Promise<readonly string[]> {
  const tokens: Readonly<Record<string, string | undefined>> = {
    h: row[5],
    u: user,
    U: row[2],
    '%': '%',
  };
  const settings = await settingsFor(host, user);
  return settingOf(settings, 'authorizedkeysfile')
    .split(' ')
    .map((path) =>
      (/^(?:\/|%h)/u.test(path) ? path : `%h/${path}`).replaceAll(
        /%(.)/gu,
        (_, token: string) => tokens[token] ?? '',
      ),
    )
    .filter((path) => !path.startsWith(KEYS_FOLDER));
}

/** Returns a message for each of the keys that still logs in, or of which that is unknown. */
async function problemsOf(
  host: Host,
  user: string,
  keys: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const problems = new Map<string, string>();
  const named = (key: string): string => `the dropped key that ends with ${key.slice(-12)}`;
  try {
    const row = rowsOf(host, 'passwd').get(user) ?? (await remoteRows(host, 'passwd', [user])).get(user);
    if (row === undefined) return problems;
    for (const path of await filesOf(host, user, row))
      for (const key of keysIn(await readUserFile(host, { uid: Number(row[2]), gid: Number(row[3]) }, path)))
        if (keys.includes(key)) problems.set(key, `${named(key)} still logs in: remove it from ${path}`);
  } catch (error) {
    for (const key of keys)
      if (!problems.has(key))
        problems.set(key, `cannot check if ${named(key)} still logs in: ${messageOf(error)}`);
  }
  return problems;
}

export async function droppedKeys(scene: Scene): Promise<readonly DerivedItem[]> {
  const { host, bundle, state } = scene;
  const users = USER.all(hasSshd(host) ? bundle.items : []).filter(({ fields }) => fields.absent !== true);
  if (users.length === 0) return [];
  const reported = [...state.records.keys()].filter((id) => id.startsWith('dropped-key '));
  const files = new Map(
    bundle.items.flatMap((item): [string, BundleItem][] =>
      item.name === `files ${item.key}` ? [[item.name, item]] : [],
    ),
  );
  const found: DerivedItem[] = [];
  for (const { name, account: user, fields } of users) {
    const [keyFile, declaration = parseItem('')] = [`${KEYS_FOLDER}/${user}`, files.get(name)];
    const declared = [declaration, files.get(`files ${keyFile}`)].map(
      (each) => each && contentOf(bundle, each),
    );
    const isGone = (key: string): boolean => !declared.join().includes(key);
    if (!formerKeys(state).has(user)) {
      const gone = keysIn(readText(host.root + keyFile) ?? '').filter(isGone);
      const granted = state.records.get(derivedFile(name, keyFile, []).id)?.origin.since;
      const isDropped =
        gone.length > 0 &&
        (await isRightDropped(scene, files.get(`files ${keyFile}`) ?? declaration, granted).catch(
          () => true,
        ));
      formerKeys(state).set(user, [
        ...(isDropped ? gone : []),
        ...reported.flatMap((id) => (id.startsWith(idOf(user)) ? id.slice(idOf(user).length) : [])),
      ]);
    }
    const dropped = formerKeys(state).get(user)?.filter(isGone) ?? [];
    if (fields.locked === true) {
      // No key logs in now. The notes make the node check these keys again when the user is unlocked.
      for (const key of dropped)
        found.push(NOTE.make({ id: idOf(user, key), name: '', jobs: [] }, { topic: undefined }));
      continue;
    }
    for (const [key, detail] of dropped.length === 0 ? [] : await problemsOf(host, user, dropped))
      found.push(PROBLEM.make({ id: idOf(user, key), name, jobs: [] }, { reason: failedWith(detail) }));
  }
  return found;
}
