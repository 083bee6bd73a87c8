/** Brings ordinary rollouts of a running release into each stage of `rollout-story.ts`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { ScriptedNode } from '../rollouts/scripted-node.ts';
import { nodesOf, observerOf, takePart, vclusterOf, type Behavior, type Place } from './rollout-story.ts';

const EPILOG = 'set files /etc/slurm/epilog --content';
const WITH_DRAIN = 'set files /etc/motd --content new --drain';

async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await condition())) await sleep(100);
}

export class RolloutRecorder {
  /** The IDs by the names of their virtual clusters. */
  readonly rollouts: Record<string, number> = {};
  readonly #nodes: ScriptedNode[] = [];
  readonly #member: string;
  readonly #run: (command: string) => Promise<string>;

  /** `run` runs a command of the release, and returns its output. */
  constructor(member: string, run: (command: string) => Promise<string>) {
    this.#member = member;
    this.#run = run;
  }

  async begin(place: Place): Promise<void> {
    await this.#draining(vclusterOf(place, 'draining'));
    await this.#reserved(vclusterOf(place, 'reserved'), observerOf(place));
    await this.#late(vclusterOf(place, 'late'));
    await this.#reverting(vclusterOf(place, 'reverting'));
  }

  switchOff(): void {
    for (const node of this.#nodes) node.switchOff();
  }

  /** Both nodes drain, and still have their jobs. */
  async #draining(vcluster: string): Promise<void> {
    const nodes = await this.#prepare(vcluster, { hasJob: true }, { hasJob: true });
    await this.#rollOut(vcluster, WITH_DRAIN);
    await until(() => nodes.every(({ header }) => header['turn']?.endsWith('drain')));
  }

  /** The canary has the change, and stays reserved in Slurm for its test job. */
  async #reserved(vcluster: string, observerName: string): Promise<void> {
    await this.#run(`node assign ${observerName} ${observerName} --create`);
    const observer = await this.#start(observerName, { awaitsJob: true });
    await this.#prepare(vcluster, {}, {});
    await this.#run(`policy set ${vcluster} --set observers=["${observerName}"]`);
    for (const each of [vcluster, observerName])
      await this.#run(`set files /etc/pact/slurm --content account=test --vcluster ${each} --now`);
    await this.#run(`set services slurmd enabled --vcluster ${vcluster} --now`);
    await this.#run(`${EPILOG} old --vcluster ${vcluster} --now`);
    await this.#rollOut(vcluster, `${EPILOG} new`);
    await until(() => observer.header['observe']?.includes('after') === true);
  }

  /** The change is committed, and the second node gets it after its job. */
  async #late(vcluster: string): Promise<void> {
    await this.#prepare(vcluster, {}, { hasJob: true });
    await this.#rollOut(vcluster, WITH_DRAIN);
    await until(async () => (await this.#status(vcluster)).catch_up !== undefined);
  }

  /** The rollout is aborted, and the first node keeps the change until the end of a job that began after its check. */
  async #reverting(vcluster: string): Promise<void> {
    const [first, second] = await this.#prepare(vcluster, {}, { isSlow: true });
    const name = await this.#rollOut(vcluster, WITH_DRAIN);
    await until(() => second.header['rollout'] !== undefined);
    await takePart(first, { hasJob: true });
    await this.#run(`rollout abort ${name}`);
    await until(() => first.header['turn']?.endsWith('drain') === true && !('rollout' in second.header));
  }

  async #prepare(vcluster: string, first: Behavior, second: Behavior): Promise<[ScriptedNode, ScriptedNode]> {
    const names = nodesOf(vcluster);
    await this.#run(`node assign ${names.join()} ${vcluster} --create`);
    await this.#run(`policy set ${vcluster} --set rollout=1,100% --set healthy_seconds=0`);
    return [await this.#start(names[0], first), await this.#start(names[1], second)];
  }

  async #start(name: string, behavior: Behavior): Promise<ScriptedNode> {
    const node = new ScriptedNode(name, this.#member, () => undefined);
    this.#nodes.push(node);
    await takePart(node, behavior);
    return node;
  }

  /** Returns the rollout's name. */
  async #rollOut(vcluster: string, change: string): Promise<string> {
    const output = await this.#run(`${change} --vcluster ${vcluster}`);
    const [name, id] = /rollout-(\d+)/u.exec(output) ?? [];
    if (name === undefined) throw new Error(`${change} has started no rollout: ${output}`);
    this.rollouts[vcluster] = Number(id);
    return name;
  }

  async #status(vcluster: string): Promise<RolloutStatus> {
    const output = await this.#run(`rollout status rollout-${String(this.rollouts[vcluster])} --json`);
    return JSON.parse(output) as RolloutStatus;
  }
}
