/** Members and compute nodes in memory, for tests and simulations. These names can change in any release. */
export type { BundleContent } from '../delivery/node-view.ts';
export { MemoryGroup, type MemoryGroupOptions } from '../testing/memory-group.ts';
export { aUser, type MemoryMember } from '../testing/memory-member.ts';
export { MemoryNode, type OpenWait } from '../testing/memory-node.ts';
export { SimulatedTimers } from '../testing/simulated-timers.ts';
