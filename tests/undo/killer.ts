/** Kills pact-node from outside, after a number of inotify events on its node. */
import { existsSync, readFileSync, watch } from 'node:fs';
import type { TestNode } from './node.ts';

const STATE = '/etc/pact/state';
/** systemd keeps a link here for each unit that runs. */
const INVOCATIONS = '/run/systemd/units';
const FOLDERS = [
  ...[
    STATE,
    INVOCATIONS,
    '/etc',
    '/srv',
    '/srv/rules',
    '/srv/folder',
    '/opt',
    '/mnt',
    '/sw',
    '/sw/.pact-state',
    '/etc/site',
    '/etc/sysctl.d',
  ],
  ...[
    '/etc/systemd/system',
    '/etc/systemd/system/multi-user.target.wants',
    '/proc/sys/net/core',
    '/proc/sys/net/ipv4',
  ],
];

/** `unfinished`: the next process of pact-node still had to change the node. */
export type KillResult = 'missed' | 'late' | 'unfinished';

/** Returns the function that ends the watch. With `countsState`, the writes of pact-node's own notes are events too. */
export function killAfter(
  node: TestNode,
  events: number,
  countsState: boolean,
  onKill: (path: string) => void,
): () => KillResult {
  let [left, hasEnded] = [events, false];
  let result: KillResult = 'missed';
  const onEvent = (folder: string, name: string): void => {
    if (folder === INVOCATIONS && name.includes('pact-node')) hasEnded = result !== 'missed';
    else if (hasEnded && folder !== STATE) result = 'unfinished';
    else if ((countsState || folder !== STATE) && --left === 0 && killService(node)) {
      result = 'late';
      onKill(`${folder}/${name}`);
    }
  };
  const watchers = FOLDERS.filter((folder) => existsSync(node.outside(folder))).map((folder) =>
    watch(node.outside(folder), (_, name) => onEvent(folder, name ?? '')),
  );
  return () => {
    for (const watcher of watchers) watcher.close();
    return result;
  };
}

/** Returns false if the service had no process. */
function killService(node: TestNode): boolean {
  const list = ['', '/systemd']
    .map((hierarchy) =>
      node.outside(`/sys/fs/cgroup${hierarchy}/system.slice/pact-node.service/cgroup.procs`),
    )
    .find(existsSync);
  const ids = list === undefined ? [] : (readFileSync(list, 'utf8').match(/^[1-9]\d*$/gmu) ?? []);
  for (const id of ids) {
    try {
      process.kill(Number(id), 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
  return ids.length > 0;
}
