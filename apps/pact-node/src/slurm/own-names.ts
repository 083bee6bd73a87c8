/** The names that Slurm has for this machine. Only local files are read, because all nodes report their names at once after a commit. */
import { parseSlurmSettings } from '@pact-journal/journal-state/internal/items';
import type { Host } from '../system/host.ts';
import { attempt, SlurmClient, SlurmError } from './client.ts';
import { givenNames, isComputeNode } from './machine.ts';

/** It tries the host names in the order of slurmd. A dynamic node is in no file, and has the short one. */
async function namesOf(slurm: SlurmClient): Promise<readonly string[]> {
  if (!(await isComputeNode(slurm))) return [];
  const given = await givenNames(slurm);
  if (given.length > 0) return given;
  const full = slurm.host.kernel.hostname();
  const short = full.replace(/\..*/u, '');
  const nodesOn = async (hosts: readonly string[]): Promise<readonly string[] | undefined> => {
    for (const host of new Set(hosts)) {
      const names = (await slurm.ask(['scontrol', 'show', 'aliases', host], { timeoutMs: 5_000 })).match(
        /\S+/gu,
      );
      if (names !== null) return names;
    }
    return undefined;
  };
  const usual = await nodesOn([short, full]);
  if (usual !== undefined) return usual;
  const aliases =
    (await slurm.run(['getent', 'hosts', full], { timeoutMs: 5_000 })).stdout.match(/\S+/gu) ?? [];
  return (await nodesOn([...aliases.slice(1), 'localhost'])) ?? [short];
}

/** Returns the header `pact-slurm`, which is `-` for a machine without slurmd, or undefined if that is unknown. */
export async function namesHeader(host: Host, settings: string): Promise<string | undefined> {
  const names = await attempt(namesOf(new SlurmClient(host, parseSlurmSettings(settings))));
  return names instanceof SlurmError ? undefined : names.join() || '-';
}
