/** Follows what the observers report about Slurm's nodes, also between rollouts. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Feature, ServerMember } from '../../member.ts';
import { SlurmReports } from './reports.ts';

const REST_MS = 3_000;

export function slurmWatch(member: ServerMember): Feature & { readonly slurm: SlurmReports } {
  const slurm = new SlurmReports(member);
  const run = async (): Promise<void> => {
    while (!member.signal.aborted) {
      try {
        await slurm.collect();
      } catch (err) {
        member.log.warn({ err }, "cannot check Slurm's nodes; trying again");
      }
      await sleep(REST_MS, undefined, { ref: false });
    }
  };
  return { slurm, routes: { POST: (request) => slurm.serve(request) }, start: () => void run() };
}
