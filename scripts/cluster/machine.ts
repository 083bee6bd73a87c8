/** What the test needs from each kind of node. It does everything else through SSH. */
import type { NodeName } from './network.ts';

export interface Machine {
  /** The file with the console output since the last start. */
  readonly consoleLog: string;
  /** How long the test waits for a boot. */
  readonly bootPatienceMs: number;
  /** Starts from the clean image, with the interface eth0 on the bridge. Does not wait for the boot. */
  powerOn(): Promise<void>;
  /** Cuts the power, without a shutdown. */
  powerOff(): Promise<void>;
}

/** Creates a machine that is off. At its first start, the guide has completed the folder `image` in `directory`. */
export type MachineKind = (name: NodeName, directory: string) => Machine;
