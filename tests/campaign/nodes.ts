/** The machines of a cluster. Slurm and the users know them by these short names. */

export const WORKING_NODES = ['cpu001', 'cpu002', 'cpu003'] as const;
/** This compute node runs, but an administrator has drained it. */
export const REPAIR_NODE = 'cpu004';
export const REPAIR_REASON = 'bad memory';
export const COMPUTE_NODES = [...WORKING_NODES, REPAIR_NODE] as const;
/** The nodes that people use. */
export const USED_NODES = ['ctl1', 'login1', ...WORKING_NODES] as const;
export const NODES = [...USED_NODES, REPAIR_NODE] as const;
export type NodeName = (typeof NODES)[number];

export const DOMAIN = 'cluster.example.org';

/** Returns the host name, which is also the name in the journal. It takes a range such as `cpu[001-004]` too. */
export const fullName = (name: string): string => `${name}.${DOMAIN}`;

/** Returns the working nodes in a host list of Slurm or of the journal. */
export function workingNodesIn(hostList: string): readonly NodeName[] {
  const ranges = [...hostList.matchAll(/cpu(?:\[([\d,-]+)\]|(\d+))/gu)]
    .flatMap(([, list, single]) => (list ?? single ?? '').split(','))
    .map((range) => range.split('-').map((number) => `cpu${number}`));
  return WORKING_NODES.filter((node) => ranges.some(([from = '', to = from]) => from <= node && node <= to));
}
