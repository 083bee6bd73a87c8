/** Compares the declared GPUs with the hardware. There is nothing to apply. */
import type { BundleHeader } from '@pact-journal/boot-files/internal/protocol';
import { GPU_QUERY, parseGpus, readGpus } from '@pact-journal/host-capture/internal/readers';
import type { Difference } from '../apply/outcome.ts';
import { bootId, type Host } from '../system/host.ts';

/** Returns the fields that `capture` writes. Other text is only a description. */
const fieldsIn = (text: string): readonly string[] =>
  text.split(/ (?=\w+=)/u).filter((field) => /^(?:name|memory_mib|driver)=/u.test(field));

export async function gpuDifferences(
  host: Host,
  { gpus = [], rollout }: BundleHeader,
): Promise<readonly Difference[]> {
  // The driver is not ready during the boot.
  if (gpus.length === 0 || host.isOffline || host.isBooting || bootId(host) === undefined) return [];
  const ids = readGpus(host.root);
  const asks = ids.length > 0 && gpus.some(([, , value]) => fieldsIn(value).length > 0);
  const listed = asks
    ? parseGpus((await host.programs.run('nvidia-smi', GPU_QUERY, { timeoutMs: 10_000 })).stdout)
    : [];
  const reasonOf = (index: string, value: string): string | undefined => {
    const id = ids[Number(index)];
    if (id === undefined) return 'the node has no such GPU';
    if (/^[\da-f]{4}:[\da-f]{4}$/u.test(value) && value !== id) return `the node has ${id}`;
    const present = listed.find(({ key }) => key === index)?.value ?? '';
    if (fieldsIn(value).every((field) => fieldsIn(present).includes(field))) return undefined;
    return present === '' ? 'nvidia-smi does not list it' : `the node has ${present}`;
  };
  return gpus.flatMap(([index, since, value]) => {
    const reason = reasonOf(index, value);
    const origin = { since, rollout: since === rollout?.id ? since : undefined };
    return reason === undefined
      ? []
      : { name: `gpu ${index}`, reason: { code: 'differs', detail: reason }, origin, isOnlyCompared: true };
  });
}
