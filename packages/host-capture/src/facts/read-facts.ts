/** Reads the hardware facts from /proc and /sys. It runs no program, because the tools of a broken GPU can hang. */
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { ifReadable, listFolder, readText } from '../read.ts';
import { parseFacts, type HardwareFacts } from './facts.ts';

/** The PCI vendors and classes of NVIDIA, AMD and Intel's data center GPUs. The display of a BMC has another vendor. */
const GPU = /^0x(?:10de|1002) 0x(?:03|12)|^0x8086 0x0380/u;

const lineOf = (path: string): string => readText(path)?.trim() ?? '';

/** A device that has fallen off the bus keeps its folder, but reads as all ones. */
function isOffBus(device: string): boolean {
  const vendor = Buffer.alloc(2);
  ifReadable(() => {
    const descriptor = openSync(`${device}/config`, 'r');
    try {
      readSync(descriptor, vendor);
    } finally {
      closeSync(descriptor);
    }
  });
  return vendor.readUInt16LE() === 0xffff;
}

/** Returns the PCI IDs of the GPUs, such as `10de:20b2`, in the order of the bus. `root` is empty for this machine. */
export function readGpus(root: string): readonly string[] {
  const folder = `${root}/sys/bus/pci/devices`;
  return [...listFolder(folder)]
    .sort()
    .map((name) => `${folder}/${name}`)
    .filter((path) => GPU.test(`${lineOf(`${path}/vendor`)} ${lineOf(`${path}/class`)}`))
    .filter((path) => !existsSync(`${path}/physfn`) && !isOffBus(path))
    .map((path) => `${lineOf(`${path}/vendor`)}:${lineOf(`${path}/device`)}`.replaceAll('0x', ''));
}

/** Returns undefined for an image, which has no /proc. */
export function readFacts(root: string): HardwareFacts | undefined {
  const [cpu, net] = [`${root}/sys/devices/system/cpu`, `${root}/sys/class/net`];
  const online = listFolder(cpu).filter(
    (name) => /^cpu\d+$/u.test(name) && lineOf(`${cpu}/${name}/online`) !== '0',
  );
  const distinct = (file: string): number =>
    new Set(online.map((name) => lineOf(`${cpu}/${name}/topology/${file}`))).size;
  const [sockets, cores] = [distinct('physical_package_id'), distinct('thread_siblings_list')];
  const release = lineOf(`${root}/etc/os-release`);
  const named = (...names: readonly string[]): string =>
    names.flatMap((name) => new RegExp(`^${name}=["']?([^"'\n]+)`, 'mu').exec(release)?.[1] ?? []).join('-');
  const gpus = readGpus(root);
  return parseFacts({
    cpus: online.length,
    sockets,
    cores_per_socket: Math.floor(cores / sockets),
    threads_per_core: Math.floor(online.length / cores),
    memory_mib: Math.floor(Number(/^MemTotal: *(\d+)/mu.exec(lineOf(`${root}/proc/meminfo`))?.[1]) / 1024),
    gpus: gpus.length,
    cpu_model: /^(?:model name|CPU part|cpu)\s*: (.*)/mu.exec(lineOf(`${root}/proc/cpuinfo`))?.[1] ?? '',
    gpu_models: [...new Set(gpus)].sort().join(),
    // Virtual interfaces, virtual functions and InfiniBand partitions come and go with jobs.
    interfaces: listFolder(net)
      .filter((name) => existsSync(`${net}/${name}/device`))
      .filter((name) => !existsSync(`${net}/${name}/device/physfn`) && !existsSync(`${net}/${name}/parent`))
      .sort()
      .join(),
    kernel: lineOf(`${root}/proc/sys/kernel/osrelease`),
    image: named('ID', 'VERSION_ID', 'IMAGE_ID', 'IMAGE_VERSION'),
  });
}
