/** Mounts of an image that does not run, from its configuration. */
import { join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { listFolder, readText } from '../read.ts';
import { hasSecret } from '../secrets/secrets.ts';
import { added, sortedByKey, type CaptureSource } from '../types.ts';
import { parseUnitFile } from './unit-file.ts';
import { fstabFields } from '../fstab.ts';

const UNITS = 'etc/systemd/system';

/** Returns the mounts in /etc/fstab, and those in systemd's units, which win. */
export function imageMounts(source: CaptureSource): readonly DeltaItem[] {
  const mounts = [...fstabMounts(readText(join(source.root, 'etc/fstab')) ?? ''), ...unitMounts(source)];
  const items: DeltaItem[] = [];
  for (const item of mounts) {
    const options = item.spec !== undefined && 'options' in item.spec ? item.spec.options : '';
    if (hasSecret(`${item.value ?? ''} ${options ?? ''}`)) source.leftOut.add('mounts', 'secret in options');
    else if (JSON.stringify(item).includes('\uFFFD')) source.leftOut.add('mounts', 'not UTF-8');
    else items.push(item);
  }
  return sortedByKey(items);
}

function mount(path: string, source: string, fs_type: string, options: string): DeltaItem {
  return added(path, source, { fs_type, source, options, read_only: options.split(',').includes('ro') });
}

/** fstab(5). Swap has no mount point. */
function fstabMounts(text: string): readonly DeltaItem[] {
  return text
    .split('\n')
    .map(fstabFields)
    .map(([device = '', path = '', type = '', options = '']) => mount(path, device, type, options))
    .filter(({ key }) => key.startsWith('/'));
}

/** systemd.mount(5). */
function unitMounts({ root, delivered }: CaptureSource): readonly DeltaItem[] {
  return listFolder(join(root, UNITS))
    .filter((name) => /\.(?:mount|swap)$|^pact-remount-/u.test(name))
    .flatMap((name) => {
      const text = readText(join(root, UNITS, name)) ?? '';
      const declared = delivered.itemIn(`/${UNITS}/${name}`, text);
      if (declared !== undefined) return [declared];
      const unit = parseUnitFile(text);
      const value = (key: string): string => unit.last('Mount', key).replaceAll('%%', '%');
      const where = value('Where');
      return where.startsWith('/') ? [mount(where, value('What'), value('Type'), value('Options'))] : [];
    });
}
