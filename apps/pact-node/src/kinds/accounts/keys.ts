/** Derives the drop-in that adds the declared keys to the files that sshd reads without it. */
import { basename, dirname } from 'node:path';
import { FILE, withHead } from '@pact-journal/boot-files/internal/protocol';
import { derivedFile, derivedItem, type DerivedItem } from '../../bundle/derived.ts';
import { failedWith, messageOf } from '../../messages.ts';
import type { Scene } from '../../scene.ts';
import { exists, readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { leftOut, PROBLEM } from '../reports.ts';
import { KEYS_FOLDER, problemOfLogin } from './logins.ts';
import { defaultKeyFiles, hasSshd, readSshd, type SshdConfiguration, type SshdLine } from './sshd.ts';

const DROP_IN = '/etc/ssh/sshd_config.d/00-pact-keys.conf';
const NAME = `files ${DROP_IN}`;

/** Below a `Match`, the drop-in would override the key files of other blocks. */
const canBeInMatch = ({ root }: Host, { file, line }: SshdLine): boolean =>
  (readText(root + file) ?? '')
    .split('\n', line)
    .some((text) => /^\W*match\b/iu.test(text.replace(/#.*/u, '')));

/** Returns undefined if sshd would not read it. */
async function dropInFor(host: Host, sshd: SshdConfiguration): Promise<DerivedItem | undefined> {
  const includes = sshd.includes.filter(({ value }) => value.includes(basename(dirname(DROP_IN))));
  if (includes.length === 0 || includes.some((include) => canBeInMatch(host, include))) return undefined;
  const others =
    sshd.keyFiles.find(({ file }) => basename(file) !== basename(DROP_IN))?.value ??
    (await defaultKeyFiles(host));
  const file = derivedFile(NAME, DROP_IN, [
    `AuthorizedKeysFile ${KEYS_FOLDER}/%u ${others === 'none' ? '' : others}`,
  ]);
  const unit = exists(`${host.root}/lib/systemd/system/ssh.service`) ? 'ssh' : 'sshd';
  return withHead(file, { jobs: [`reload/${unit}.service`] });
}

/** Also returns a problem for each user whose keys cannot log in. A run can change the answer, so ask again after it. */
export async function itemsOfSshd({ host, bundle: { items } }: Scene): Promise<readonly DerivedItem[]> {
  const keyFiles = items.filter(
    ({ type, name, key: path }) =>
      type === FILE.type && dirname(path) === KEYS_FOLDER && name !== `files ${path}`,
  );
  if (keyFiles.length === 0 || !hasSshd(host)) return [];
  const problem = (name: string, reason: string): DerivedItem =>
    derivedItem(PROBLEM, name, name, { reason: failedWith(reason) });
  try {
    const sshd = await readSshd(host);
    const dropIn = await dropInFor(host, sshd);
    if (dropIn !== undefined && !items.some(({ key }) => key === DROP_IN))
      if (readText(host.root + DROP_IN) !== dropIn.content?.toString()) return [dropIn];
    const found = dropIn === undefined ? [] : [dropIn];
    for (const { name, key } of keyFiles) {
      const reason = await problemOfLogin(host, sshd, basename(key));
      if (reason !== undefined) found.push(problem(name, reason));
    }
    return found;
  } catch (error) {
    // An omitted file stays as it is. After the initramfs, the running system asks again.
    return [
      leftOut(NAME, messageOf(error)),
      ...(host.isOffline ? [] : keyFiles.map(({ name }) => problem(name, messageOf(error)))),
    ];
  }
}
