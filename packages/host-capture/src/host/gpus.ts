/** Captures GPUs with nvidia-smi. */
import type { DeltaItem } from '@pact-journal/journal-state';
import { added, sortedByKey, type CaptureSource } from '../types.ts';

/** Time limit, in milliseconds. nvidia-smi can hang if the driver has a problem. */
const TIMEOUT_MS = 10_000;
export const GPU_QUERY = [
  '--query-gpu=index,name,memory.total,driver_version',
  '--format=csv,noheader,nounits',
];

export async function captureGpus(source: CaptureSource): Promise<readonly DeltaItem[]> {
  if (source.root !== '/') return [];
  const text = await source.run('nvidia-smi', GPU_QUERY, TIMEOUT_MS);
  return text === undefined ? [] : parseGpus(text);
}

/** Parses the CSV of nvidia-smi: `0, NVIDIA A100-SXM4-80GB, 81920, 550.54.15`. */
export function parseGpus(text: string): readonly DeltaItem[] {
  const items: DeltaItem[] = [];
  for (const line of text.split('\n')) {
    const [index = '', name, memoryMib, driver] = line.split(',').map((field) => field.trim());
    if (!/^\d+$/u.test(index) || name === undefined) continue;
    items.push(
      added(index, `name=${name} memory_mib=${memoryMib ?? 'unknown'} driver=${driver ?? 'unknown'}`),
    );
  }
  return sortedByKey(items);
}
