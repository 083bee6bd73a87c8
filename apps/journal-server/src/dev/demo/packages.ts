/** The packages of a simulated node. It installs the updates that its bundle adopts, and reverts the others. */
import {
  parseUpdates,
  type PackageInventory,
  type PendingUpdate,
} from '@pact-journal/boot-files/internal/protocol';

/** Sorted by name. */
const OFFERED: readonly (PendingUpdate & { readonly from: string })[] = [
  { name: 'libssl3', from: '3.0.15-1', version: '3.0.17-1', security: 'fix', restarts: ['ssh.service'] },
  { name: 'sudo', from: '1.9.13p3-1', version: '1.9.13p3-2', security: 'fix', restarts: [] },
  { name: 'tzdata', from: '2025a-1', version: '2025b-1', restarts: [] },
];

export class SimulatedPackages {
  readonly #hasNewImage: boolean;
  /** The file of the adopted updates in each part. A bundle leaves out the parts that the node has. */
  #files = new Map<string, string | undefined>();

  /** A new image has all updates. */
  constructor(hasNewImage: boolean) {
    this.#hasNewImage = hasNewImage;
  }

  /** Returns the inventory after the node has applied a bundle. `parts`: the hashes in its header. */
  apply(bundle: string, parts: readonly string[]): PackageInventory {
    const sections = bundle.split(/(?=parts\/[\da-f]{64}\0|\0format 1\n)/u);
    const fileIn = (start: string): string | undefined =>
      sections.find((text) => text.startsWith(start))?.match(/\nadoptions [^\0]*/u)?.[0];
    this.#files = new Map(parts.map((hash) => [hash, this.#files.get(hash) ?? fileIn(`parts/${hash}`)]));
    const file = fileIn('\0format 1\n') ?? [...this.#files.values()].findLast(Boolean);
    const adopted = file === undefined ? [] : parseUpdates(file).versions;
    const pending = OFFERED.filter(
      ({ name, version }) =>
        !this.#hasNewImage && !adopted.some((each) => each.name === name && each.version === version),
    );
    return {
      system: 'debian-12-x64',
      installed: OFFERED.map(
        (each) => `${each.name} ${pending.includes(each) ? each.from : each.version}\n`,
      ).join(''),
      pending,
      marksSecurity: true,
      awaitsRestart: [],
      awaitsReboot: [],
      broken: [],
    };
  }
}
