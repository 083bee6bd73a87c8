/** A compute node without jobs, whose nodes keep the state and the reason that scontrol gives them. */
import { Cluster, OK, type ClusterNode } from './cluster.ts';
import type { Printed } from './replay.ts';

export const BOOT = 1_700_000_000;
export const NONE: Printed = [1, ''];
export const BEFORE = { PACT_PHASE: 'before' };
export const DRAIN = { PACT_PHASE: 'drain' };

interface Status {
  /** As in scontrol, such as `IDLE+DRAIN`. */
  readonly flags: string;

  readonly reason: string;
}

/** Returns the state that sinfo shows. */
function summaryOf(flags: string): string {
  const states = {
    INVALID_REG: 'inval',
    FAIL: 'fail',
    DRAIN: 'drained',
    DOWN: 'down',
    COMPLETING: 'completing',
  };
  const [, state = 'idle'] = Object.entries(states).find(([flag]) => flags.split('+').includes(flag)) ?? [];
  return flags.includes('NOT_RESPONDING') ? `${state}*` : state;
}

export class ComputeNode extends Cluster {
  /** The host of each node whose name is not its host name. */
  readonly hostnames = new Map<string, string>();
  /** The status in which a resumed node ends up. */
  resumesAs: Status = { flags: 'IDLE', reason: '' };
  readonly #statuses = new Map<string, Status>();

  constructor(
    nodes: readonly (string | ClusterNode)[] = ['n1'],
    files: Readonly<Record<string, string>> = {},
  ) {
    super(nodes, files);
    this.config += 'SlurmUser               = slurm(64030)\n';
    this.on(/^pgrep -ax slurmctld$|^pgrep -f \^slurmstepd: /u, NONE)
      .on(/^systemctl --quiet is-enabled slurmd$/u, OK)
      .on(/^scontrol --all --oneliner show node(?: \S+)?$/u, () => this.#show(this.runs.at(-1)?.words[5]))
      .on(/^scontrol update NodeName=/u, () => this.#update());
  }

  /** `author` has written the reason at `time`. */
  enter(flags: string, reason = '', { name = 'n1', author = 'slurm', time = BOOT + 1 } = {}): this {
    this.#statuses.set(name, { flags, reason: reason && ` Reason=${reason} [${author}@${String(time)}]` });
    this.change(name, { state: summaryOf(flags), reason: reason || undefined });
    return this;
  }

  stopSlurmd(): this {
    return this.on(/^pgrep -ax slurmd$/u, NONE);
  }

  #update(): Printed {
    const [, names = '', state, reason] =
      /NodeName=(\S+) State=(\w+)(?: Reason=(.+))?$/u.exec(this.calls.at(-1) ?? '') ?? [];
    for (const name of names.split(','))
      if (state === 'DRAIN') this.enter('IDLE+DRAIN', reason, { name, author: 'root' });
      else this.enter(this.resumesAs.flags, this.resumesAs.reason, { name });
    return OK;
  }

  #show(wanted: string | undefined): Printed {
    const isListed = wanted === undefined || wanted === '--future';
    const lines = this.nodes.flatMap(({ name }) => {
      const { flags = 'IDLE', reason = '' } = this.#statuses.get(name) ?? {};
      if (flags === 'FUTURE' ? wanted !== '--future' : !isListed && !wanted.split(',').includes(name))
        return [];
      const hostname = this.hostnames.get(name) ?? name;
      return `NodeName=${name} NodeHostName=${hostname} State=${flags} BootTime=${String(BOOT)} AveWatts=0${reason}\n`;
    });
    return lines.length === 0 && !isListed ? [1, `Node ${wanted} not found\n`] : [0, lines.join('')];
  }
}
