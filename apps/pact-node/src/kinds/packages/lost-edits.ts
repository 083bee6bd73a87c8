/** Reports the edited configuration files that a revert could not restore, until an administrator has looked at them. */
import { dirname } from 'node:path';
import { derivedItem, type DerivedItem } from '../../bundle/derived.ts';
import { failedWith, say } from '../../messages.ts';
import { bestEffort, makePrivateFolder, writeDurably } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { PROBLEM } from '../reports.ts';
import { identityOf } from './edited-files.ts';
import { withoutArchitecture } from './manager.ts';
import { readRecord } from './records.ts';

interface LostEdit {
  readonly name: string;
  readonly path: string;
  readonly cause: string;
  /** Of the file that the revert has left, if there is one. The report ends when it changes. */
  readonly identity?: string | undefined;
}

const pathOf = ({ root }: Host): string => `${root}/var/lib/pact-node/lost-edits.json`;

const textOf = ({ path, cause }: LostEdit): string =>
  `cannot restore the edits of ${path}, because ${cause}: correct the file, or accept it with touch`;

function openLosses(host: Host): readonly LostEdit[] {
  const all = readRecord<readonly LostEdit[]>(pathOf(host), Array.isArray) ?? [];
  return all.filter(({ path, identity }) => identityOf(host, path) === identity);
}

/** Call this after the transaction. The record is durable. */
export function noteLostEdit(host: Host, name: string, path: string, cause: string): void {
  const loss: LostEdit = { name: withoutArchitecture(name), path, cause, identity: identityOf(host, path) };
  const others = openLosses(host).filter((other) => other.path !== path);
  say(textOf(loss));
  makePrivateFolder(dirname(pathOf(host)));
  writeDurably(pathOf(host), JSON.stringify([...others, loss]));
}

export function lostEditProblems(host: Host): readonly DerivedItem[] {
  // Every run asks, so a record that cannot be read must not stop the other items.
  return (bestEffort(() => openLosses(host)) ?? []).map((loss) =>
    derivedItem(PROBLEM, `packages ${loss.name}`, `lost edit ${loss.path}`, {
      reason: failedWith(textOf(loss)),
    }),
  );
}
