/** Changes that have cost jobs, or that could not be tested, on a full cluster. Each has a name for `--only`. */
import { WORKING_NODES, type NodeName } from './nodes.ts';
import type { Rollout } from './rollout.ts';
import type { Room } from './room.ts';
import { appended, declared, edited, inserted, LAUNCHER, SITE_FILE, type Change, type Site } from './site.ts';
import { EPILOG, PARTITIONS, SLURM_CONF, TASK_PROLOG } from './slurm-files.ts';

export interface Step extends Change {
  /** How the change harms users, if that is known. A case without it is a good one. */
  readonly harm?: string | undefined;
  readonly inMaintenance?: boolean;
  readonly requeuesOften?: boolean;
  /** Replaces the plain rollout. */
  readonly rollOut?: (room: Room, change: Change) => Promise<Rollout>;
}

const FAILURE = 'no-such-program';
const longerEpilog = (site: Site): Site => appended(site, EPILOG, 'echo "$SLURM_JOB_ID" >/run/last-job');
const ownEpilog = (site: Site, node: NodeName, line: string): Site =>
  declared(
    site,
    'files',
    '/etc/slurm/epilog.sh',
    { content: `${site[EPILOG]}${line}\n`, mode: '0755' },
    node,
  );

/** The long jobs end only after the change has passed, so the other rollout drains the nodes all that time. */
function duringDrain(site: Site): Step {
  const other = inserted(site, SITE_FILE, '[vclusters.compute.files]', '"/etc/image" = { content = "2" }');
  return {
    title: 'a longer epilog, while another rollout drains all nodes',
    site: longerEpilog(other),
    async rollOut(room, change) {
      const [started, rollout] = await room.judge.keepingLongJobs(async () => {
        const output = await room.submit({ title: 'a new image', site: other }, ['--drain']);
        await room.scheduler.awaitDrains('pact-rollout', WORKING_NODES.length);
        return [output, await room.rollOut(change)] as const;
      });
      if (rollout.end === 'stuck') return rollout;
      const drain = await room.follow(started);
      const isFine = drain.end === 'passed' && drain.hasPaused !== true;
      return {
        ...(isFine ? rollout : drain),
        output: `${rollout.output}\n${drain.output}`,
        isCommitted: true,
      };
    },
  };
}

/** The administrator has caused Slurm's drains with `--now`, and therefore also ends them after the repair. */
function repairOf(site: Site): Step {
  return {
    title: 'the revert of a bad epilog that was committed without a rollout, and has drained all nodes',
    site,
    async rollOut(room, change) {
      await room.commit(appended(site, EPILOG, FAILURE));
      await room.scheduler.awaitDrains('Epilog error', WORKING_NODES.length);
      const rollout = await room.rollOut(change);
      if (rollout.end === 'passed') await room.scheduler.resetNodes();
      return { ...rollout, isCommitted: true };
    },
  };
}

/** A case stops at its first step that fails. */
export const CASES: Readonly<Record<string, (site: Site) => readonly Step[]>> = {
  'bad-task-prolog': (site) => [
    {
      title: 'the task prolog reads a file that does not exist',
      site: appended(site, TASK_PROLOG, '. /etc/site/missing.sh'),
      harm: 'each job fails at once, and its node takes the next one',
    },
  ],
  'missing-prolog': (site) => [
    {
      title: 'slurm.conf names a prolog that does not exist',
      site: edited(site, SLURM_CONF, '/prolog.sh', '/missing.sh'),
      harm: 'Slurm holds the job, and drains its node',
    },
  ],
  'greedy-epilog': (site) => [
    {
      title: "the epilog kills all of the user's processes",
      site: appended(site, EPILOG, '[ "$SLURM_JOB_UID" = 0 ] || pkill -KILL -U "$SLURM_JOB_UID" || :'),
      harm: "the end of a job ends the user's other jobs on that node",
    },
  ],
  'bad-epilog-on-one-node': (site) => [
    {
      title: 'the epilog fails on the only node that gets it, so no other node can prove it',
      site: ownEpilog(site, 'cpu003', FAILURE),
      harm: 'Slurm drains the node',
    },
  ],
  'bad-update': (site) => [
    {
      title: 'a package update breaks a program that each task runs',
      site,
      adopts: `${LAUNCHER}=3`,
      harm: 'each job fails at once, and its node takes the next one',
    },
  ],
  'good-update': (site) => [{ title: 'a package update', site, adopts: `${LAUNCHER}=2` }],
  'good-epilog': (site) => [{ title: 'a longer epilog, with preemption', site: longerEpilog(site) }],
  'good-reboot': (site) => [
    {
      title: 'a reboot that outlasts SlurmdTimeout',
      site: appended(site, SITE_FILE, '[vclusters.compute.network.eth0]\nmtu = 1400'),
      needsReboot: true,
    },
  ],
  'in-maintenance': (site) => [
    {
      title: 'a longer time limit, in a maintenance',
      site: edited(site, PARTITIONS, 'MaxTime=2-00', 'MaxTime=5-00'),
      inMaintenance: true,
    },
  ],
  'during-drain': (site) => [duringDrain(site)],
  'repair-after-now': (site) => [
    { title: 'a longer epilog, which a job proves', site: longerEpilog(site) },
    repairOf(longerEpilog(site)),
  ],
  'requeued-tasks': (site) => [
    {
      title: 'a longer epilog, while a user keeps requeuing tasks of an array',
      site: longerEpilog(site),
      requeuesOften: true,
    },
  ],
  'owners-node': (site) => [
    {
      title: "a longer epilog for a node whose first partition admits only its owner's group",
      site: ownEpilog(site, 'cpu001', 'true'),
    },
  ],
};
