/** Reports a key that a declaration has dropped, while a file of its user still has it. The node changes no such file. */
import { parseItem, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { contentOf } from '../../bundle/bundle.ts';
import { derivedFile, type DerivedItem } from '../../bundle/derived.ts';
import { failedWith } from '../../messages.ts';
import { cached, type Scene } from '../../scene.ts';
import { textOfUser } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { PROBLEM } from '../reports.ts';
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

async function filesOf(host: Host, user: string): Promise<readonly string[]> {
  const row = rowsOf(host, 'passwd').get(user) ?? (await remoteRows(host, 'passwd', [user])).get(user);
  const tokens: Readonly<Record<string, string | undefined>> = {
    h: row?.[5],
    u: user,
    U: row?.[2],
    '%': '%',
  };
  const settings = await settingsFor(host, user).catch(() => new Map<string, string[]>());
  return (row === undefined ? [] : settingOf(settings, 'authorizedkeysfile').split(' '))
    .map((path) =>
      (/^(?:\/|%h)/u.test(path) ? path : `%h/${path}`).replaceAll(
        /%(.)/gu,
        (_, token: string) => tokens[token] ?? '',
      ),
    )
    .filter((path) => !path.startsWith(KEYS_FOLDER));
}

export async function droppedKeys(scene: Scene): Promise<readonly DerivedItem[]> {
  const { host, bundle, state } = scene;
  const users = USER.all(hasSshd(host) ? bundle.items : []).filter(
    ({ fields }) => fields.absent !== true && fields.locked !== true,
  );
  const reported = [...state.records.keys()].filter((id) => id.startsWith('dropped-key '));
  const files = new Map(
    bundle.items.flatMap((item): [string, BundleItem][] =>
      item.name === `files ${item.key}` ? [[item.name, item]] : [],
    ),
  );
  const found: DerivedItem[] = [];
  for (const { name, account: user } of users) {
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
    for (const path of dropped.length === 0 ? [] : await filesOf(host, user))
      for (const key of keysIn(textOfUser(host.root + path)).filter((each) => dropped.includes(each))) {
        const reason = failedWith(
          `the dropped key that ends with ${key.slice(-12)} still logs in: remove it from ${path}`,
        );
        found.push(PROBLEM.make({ id: idOf(user, key), name, jobs: [] }, { reason }));
      }
  }
  return found;
}
