/** What the test needs from each kind of node. It does everything else through SSH. */

export interface Machine {
  /** The file with the console output since the last start. */
  readonly consoleLog: string;
  /** How long the test waits for a boot. */
  readonly bootPatienceMs: number;
  /** Starts from the clean image, or from its own disk, with eth0 on the bridge. Does not wait for the boot. */
  powerOn(boot?: { readonly keepDisk?: boolean }): Promise<void>;
  /** Cuts the power, without a shutdown. */
  powerOff(): Promise<void>;
}
