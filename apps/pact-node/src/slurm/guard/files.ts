/** Finds all files of the controller's configuration, and lets the guard judge them before they are in place. */
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import { messageOf } from '../../messages.ts';
import { listFolder, makeLink, makePrivateFolder, writeFile } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import type { PathAccess, PathOutlook } from '../../system/outlook.ts';
import { removeTree } from '../../system/trees.ts';
import { SlurmClient } from '../client.ts';
import { configOf, expandFile, type ExpandedFile, type SlurmConfig } from './config.ts';
import { guardCandidate, guardsController, type ChangeFacts } from './guard.ts';
import { findUnreadable } from './readable.ts';

/** The files next to slurm.conf that the controller reads, and that can include others. */
const COMPANIONS = [
  ...['acct_gather.conf', 'burst_buffer.conf', 'cgroup.conf', 'gres.conf', 'helpers.conf'],
  ...['job_container.conf', 'knl_generic.conf', 'mpi.conf', 'topology.conf'],
];
/** Only auth/slurm reads these. */
const KEYS = ['slurm.jwks', 'slurm.key'];
/** The companions in other formats. */
const OPAQUE_COMPANIONS = [
  ...['namespace.yaml', 'resources.yaml', 'rpc_queue.yaml', 'topology.yaml'],
  ...KEYS,
];

/** The content of each file that was read, by its path. */
type Contents = ReadonlyMap<string, Buffer | undefined>;

export interface SlurmFiles {
  /** The directory of slurm.conf, without links. */
  readonly folder: string;
  readonly main: ExpandedFile;
  /** By their names, with the files that they include. Undefined for a missing one. */
  readonly companions: Contents;
  /** slurm.conf and its included files. */
  readonly mainContents: Contents;
  readonly otherContents: Contents;
  /** The existing files that the controller can need, without links. */
  readonly places: ReadonlySet<string>;
}

function factsIn({ PACT_ACCEPTED_LOSSES = '', PACT_RESTARTING_UNITS = '' }: NodeJS.ProcessEnv): ChangeFacts {
  return {
    acceptedLosses: PACT_ACCEPTED_LOSSES.split(' '),
    restartingUnits: PACT_RESTARTING_UNITS.split(' '),
  };
}

const userOf = ({ folder, main }: SlurmFiles): string => configOf(main, '', folder).user;

export const isSameFiles = (a: SlurmFiles, b: SlurmFiles): boolean =>
  isDeepStrictEqual([a.mainContents, a.otherContents], [b.mainContents, b.otherContents]);

export class SlurmFileGuard {
  readonly #slurm: SlurmClient;

  /** `settings` is the text of the node's file. */
  constructor(host: Host, settings: string) {
    this.#slurm = new SlurmClient(host, parseSlurmSettings(settings));
  }

  read(outlook: PathOutlook): SlurmFiles {
    const { configPath } = this.#slurm;
    const folder = dirname(configPath);
    const mainContents = new Map<string, Buffer | undefined>();
    const otherContents = new Map<string, Buffer | undefined>();
    const readInto = (contents: typeof mainContents, path: string): Buffer | undefined =>
      contents.set(path, outlook.read(path)).get(path);
    const expand = (contents: typeof mainContents, path: string): ExpandedFile =>
      expandFile((file) => readInto(contents, file)?.toString(), folder, path);
    const main = expand(mainContents, configPath);
    const companions = new Map(
      OPAQUE_COMPANIONS.map((name) => [name, readInto(otherContents, `${folder}/${name}`)]),
    );
    for (const name of COMPANIONS) {
      const { text, missing } = expand(otherContents, `${folder}/${name}`);
      // Only Slurm knows whether it reads this file at all. If so, it must fail as it would with the missing one.
      const content = Buffer.from(missing === undefined ? text : 'the included file is missing\n');
      companions.set(name, missing === `${folder}/${name}` ? undefined : content);
    }
    const unusedKeys = /auth\/slurm/iu.test(main.text) ? [] : KEYS.map((name) => `${folder}/${name}`);
    const places = new Set(
      [...mainContents, ...otherContents]
        .filter(([path, content]) => content !== undefined && !unusedKeys.includes(path))
        .map(([path]) => outlook.resolve(path)),
    );
    return { folder: outlook.resolve(folder), main, companions, mainContents, otherContents, places };
  }

  /** Returns the reason to refuse `next` if the controller could not read it. The trial cannot tell, because root prepares its files. */
  async judgeAccess(
    present: SlurmFiles,
    next: SlurmFiles,
    changes: PathOutlook['met'],
    variables: NodeJS.ProcessEnv,
  ): Promise<string | undefined> {
    const user = userOf(next);
    const changed = new Map(Array.from(changes, ([{ access }, place]) => [place, access]));
    const files = new Map<string, PathAccess | undefined>();
    for (const place of next.places) {
      const isNewlyRead = !present.places.has(place) || user !== userOf(present);
      if (changed.has(place) ? changed.get(place) !== undefined : isNewlyRead)
        files.set(place, changed.get(place));
    }
    if (user === 'root' || files.size === 0) return undefined;
    if (!(await guardsController(this.#slurm, factsIn(variables)))) return undefined;
    const path = await findUnreadable(this.#slurm, user, files);
    return (
      path &&
      `the controller runs as ${user}, and could not read ${path}: correct its owner or mode, or pass --accept-loss unit:slurmctld.service`
    );
  }

  /** Returns the reason to refuse `next`. It gets the same variables as the hook `restart`. */
  async judge(
    present: SlurmFiles,
    next: SlurmFiles,
    variables: NodeJS.ProcessEnv,
  ): Promise<string | undefined> {
    const staging = `${this.#slurm.host.run}/slurm-candidate`;
    try {
      await guardCandidate(this.#slurm, this.#stage(staging, present, next), {
        // slurmd finds its jobs with slurm.conf alone.
        concernsSlurmd: !isDeepStrictEqual(present.mainContents, next.mainContents),
        ...factsIn(variables),
      });
      return undefined;
    } catch (error) {
      return messageOf(error);
    } finally {
      removeTree(staging);
    }
  }

  /** Builds a private directory that takes the place of the real one. It links to all files that the guard does not know. */
  #stage(staging: string, present: SlurmFiles, next: SlurmFiles): SlurmConfig {
    const { root } = this.#slurm.host;
    const own = new Map([...next.companions, ['slurm.conf', Buffer.from(next.main.text)]]);
    removeTree(staging);
    makePrivateFolder(staging);
    for (const [name, content] of own) if (content !== undefined) writeFile(`${staging}/${name}`, content);
    // With root_squash, only Slurm's own user can read some files.
    for (const name of listFolder(root + next.folder))
      if ((own.get(name) ?? present.companions.get(name)) === undefined)
        makeLink(`${next.folder}/${name}`, `${staging}/${name}`);
    const folder = staging.slice(root.length);
    return configOf(next.main, `${folder}/slurm.conf`, folder);
  }
}
