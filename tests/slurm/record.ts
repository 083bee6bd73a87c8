/** Records what the programs of a real Slurm print for pact-node. The quick tests in apps/pact-node/test/slurm replay that. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { attempt, SlurmClient } from '../../apps/pact-node/src/slurm/client.ts';
import { jobEnds } from '../../apps/pact-node/src/slurm/drain.ts';
import { guardJobs } from '../../apps/pact-node/src/slurm/guard/guard.ts';
import { recordHealth } from '../../apps/pact-node/src/slurm/health.ts';
import { listNodes } from '../../apps/pact-node/src/slurm/nodes.ts';
import { takeView } from '../../apps/pact-node/src/slurm/observe/view.ts';
import { hostAt, type Host } from '../../apps/pact-node/src/system/host.ts';
import { parseSlurmSettings } from '../../packages/journal-state/src/items/slurm.ts';
import { quoted, root } from '../../scripts/lib/workspace.mjs';
import { eventually } from '../cluster/processes.ts';
import { CONFIG, type SlurmSite } from './site.ts';

type Responses = Record<string, readonly [status: number, stdout: string, stderr: string]>;

/** The whole configuration has 200 lines. */
const OTHER_SETTINGS = /^(?!MinJobAge|Preempt|Prolog|Topology).*\n/gmu;

async function recordScene(site: SlurmSite): Promise<Responses> {
  const [responses, base]: [Responses, Host] = [{}, hostAt(resolve(mkdtempSync('recording-')))];
  const run: Host['programs']['run'] = async (program, args) => {
    const line = [program, ...args].join(' ');
    if (responses[line] === undefined) {
      const printed =
        await site.run(String.raw`set +e; printf '\1'; SLURM_TIME_FORMAT=%s ${[program, ...args].map(quoted).join(' ')} </dev/null 2>/run/$$.err
        printf '\1%s\1' $?; cat /run/$$.err`);
      const [, text = '', code, errors = ''] = printed.split('\x01');
      responses[line] = [
        Number(code),
        line.endsWith('show config') ? text.replaceAll(OTHER_SETTINGS, '') : text,
        errors,
      ];
    }
    const [status, stdout, stderr] = responses[line];
    return { status, stdout, output: stdout + stderr };
  };
  const host = {
    ...base,
    kernel: { ...base.kernel, hostname: () => 'n1' },
    programs: { ...base.programs, run },
  };
  const slurm = new SlurmClient(host, parseSlurmSettings(''));
  const guards = [CONFIG, 'slurmd.service', 'slurmctld.service'].map((subject) =>
    guardJobs(slurm, { subject, acceptedLosses: [], restartingUnits: [] }),
  );
  await Promise.all(
    [recordHealth(slurm), jobEnds(slurm), takeView(slurm), listNodes(slurm, ['n1']), ...guards].map(
      attempt<unknown>,
    ),
  );
  return responses;
}

/** Each scene has only the responses that differ from the first one. */
export async function record(site: SlurmSite): Promise<void> {
  const busy = await recordScene(site);
  const after = async (commands: string, condition = 'true'): Promise<Responses> => {
    await site.run(commands);
    await eventually(() => site.run(condition));
    return Object.fromEntries(
      Object.entries(await recordScene(site)).filter(
        ([line, response]) => String(busy[line]) !== String(response),
      ),
    );
  };
  const scenes = {
    busy,
    drained: await after(
      'scontrol update NodeName=n1 State=DRAIN Reason=pact-rollout; scancel -t R --me',
      'sinfo -o %T | grep drained',
    ),
    badEpilog: await after(
      `echo Epilog=/bin/false >>${CONFIG}; systemctl restart slurmd; scontrol update NodeName=n1 State=RESUME; sbatch -D /tmp -w n1 --wrap false`,
      'sinfo -o %T%E | grep drainedEpilog',
    ),
    noController: await after('systemctl stop slurmctld'),
  };
  const version = /\d+\.\d+/u.exec(await site.run('slurmd -V'))?.[0] ?? '';
  writeFileSync(
    join(root, `apps/pact-node/test/slurm/recorded/${version}.json`),
    JSON.stringify(scenes, undefined, 2),
  );
}
