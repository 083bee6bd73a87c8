/** Takes over the records of format 1: one folder per item. `pact-report` still writes them. */
import { existsSync, linkSync, mkdirSync, rmSync } from 'node:fs';
import { parseItem, SYSCTL, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import { listFolder, readText } from '@pact-journal/host-capture/internal/readers';
import { readLines, statOf, syncPath } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { addJob, copyPath, saveRecords, type NodeRecords } from './records.ts';

/** Returns them as format 2 has them. */
function originalsIn(host: Host, folder: string, item: BundleItem): readonly [string, object | null][] {
  const { type, key } = item;
  const has = (name: string): boolean => statOf(`${folder}/${name}`) !== undefined;
  switch (type) {
    case 'file':
    case 'link':
    case 'absent':
      return [[key, has('former') ? { isUnknown: has('unknown') } : null]];
    case 'directory': {
      const [mode, uid, gid] = readLines(`${folder}/attributes`)[0]?.split(/[ :]/u) ?? [];
      const attributes = { mode: Number.parseInt(mode ?? '', 8), uid: Number(uid), gid: Number(gid) };
      return [[`directory ${key}`, mode === undefined ? null : attributes]];
    }
    case 'sysctl':
      return readLines(`${folder}/former`).map((line) => {
        const [setting = '', value = ''] = line.split('\u001F');
        const isUnknown =
          value === SYSCTL.read(item)?.value &&
          readLines(`${host.state}/committed`).includes(`/proc/sys/${key}`);
        return [`sysctl ${setting}`, { setting, value, isEarly: has('early'), isUnknown }];
      });
    case 'unit':
      return readLines(`${folder}/former`).map((line) => {
        const [state = '', ran, unit = key] = line.split(' ');
        return [`unit ${unit}`, { unit, state, ran: ran === 'start' }];
      });
    case 'mount':
      return [[`mount ${key}`, { wasMounted: has('was-mounted') }]];
    default:
      return [];
  }
}

/** Returns the copies that the originals need, by their paths on the node. An original that is known already is older. */
function readItems(host: Host, state: NodeRecords, ids: readonly string[]): ReadonlyMap<string, string> {
  const copies = new Map<string, string>();
  const rollout = Number(readLines(`${host.state}/rollout`)[0]);
  for (const id of ids) {
    const folder = `${host.state}/items/${id}`;
    const [line = ''] = readLines(`${folder}/line`);
    const originals = originalsIn(host, folder, parseItem(line));
    for (const [subject, original] of originals) {
      if (state.originals.has(subject)) continue;
      state.originals.set(subject, original);
      if (subject.startsWith('/') && original !== null) copies.set(subject, `${folder}/former`);
    }
    for (const parent of readLines(`${folder}/parents`)) state.folders.add(parent);
    const since = Number(readLines(`${folder}/since`)[0] ?? 0);
    const known = state.records.get(id);
    state.withoutStoresUntil = Math.max(state.withoutStoresUntil, since);
    state.records.set(id, {
      ...known,
      line,
      origin:
        known?.line === line ? known.origin : { since, rollout: since >= rollout ? rollout : undefined },
      began: known?.began ?? since,
      progress: readLines(`${folder}/applied`)[0] === line ? 'done' : 'intended',
      subjects: [...new Set([...(known?.subjects ?? []), ...originals.map(([subject]) => subject)])],
      printed: readText(`${folder}/printed`)?.replace(/\n$/u, '') ?? known?.printed,
    });
  }
  return copies;
}

function readJobs(host: Host, state: NodeRecords): void {
  const add = (name: string, since = 0): unknown =>
    addJob(state, name, { itemId: '', origin: { since }, isDeclared: false });
  for (const verb of listFolder(`${host.state}/jobs`))
    for (const target of listFolder(`${host.state}/jobs/${verb}`))
      add(`${verb}/${target}`, Number(readText(`${host.state}/jobs/${verb}/${target}`) ?? 0));
  for (const setting of readLines(`${host.state}/sysctls-of-image`)) add(`sysctl/${setting}`);
}

/** Adds them to `state`. Returns a function that makes this durable and then deletes them: call it before any change. */
export function readFirstFormat(host: Host, state: NodeRecords): () => void {
  const at = (name: string): string => `${host.state}/${name}`;
  const ids = listFolder(at('items')).filter((id) => readLines(at(`items/${id}/line`))[0]?.startsWith(id));
  if (ids.length === 0 && !existsSync(at('jobs'))) return () => undefined;
  const copies = readItems(host, state, ids);
  readJobs(host, state);
  for (const parent of readLines(at('parents'))) state.folders.add(parent);
  const remove = (name: string): void => rmSync(at(name), { recursive: true, force: true });
  return () => {
    mkdirSync(at('originals'), { recursive: true });
    for (const [path, copy] of copies) {
      rmSync(copyPath(host, path), { force: true });
      linkSync(copy, copyPath(host, path));
    }
    syncPath(at('originals'));
    saveRecords(host, state);
    for (const id of ids) {
      // Without its line, the rest of a folder is no record.
      remove(`items/${id}/line`);
      remove(`items/${id}`);
    }
    for (const name of ['new-record', 'old-record', 'parents', 'sysctls-of-image', 'jobs']) remove(name);
    if (ids.length > 0) syncPath(at('items'));
  };
}
