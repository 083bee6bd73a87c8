/** What `applied` means, from the manual. */
import { createHash } from 'node:crypto';
import { OWNERS, type Declaration, type DeclaredFile, type Edit } from './declaration.ts';
import { differences, type NodeRecord } from './record.ts';

const UNITS = 'file /etc/systemd/system';
const TARGETS: Readonly<Record<string, string>> = { socket: 'sockets', timer: 'timers' };

/** Returns a line for each declared thing and each effect that the record lacks. */
export function notInEffect(declared: Declaration, effects: Edit['effects'], record: NodeRecord): string[] {
  const { files = {}, kernel = {}, mounts = {}, services = {} } = declared;
  const expected = new Map(Object.entries(effects ?? {}));
  const lines: string[] = [];
  for (const [path, file] of Object.entries(files)) {
    expected.set(`file ${path}`, factOf(file));
    if (file.content !== undefined)
      expected.set(`content ${path}`, createHash('md5').update(file.content).digest('hex'));
  }
  // As in sysctl.d(5), a pattern leaves out the keys that have their own value.
  for (const [key, value] of Object.entries(kernel))
    for (const name of ['all', 'default', 'lo', 'eth0'].map((each) => key.replace('*', each)))
      expected.set(`sysctl ${name}`, kernel[name] ?? value);
  for (const [path, { source, type, options }] of Object.entries(mounts)) {
    const found = record.get(`mount ${path}`) ?? 'none';
    if (![source, type, ...options.split(',')].every((word) => found.split(/[ ,]/u).includes(word)))
      lines.push(`mount ${path}: expected ${source} ${type} ${options}, found ${found}`);
  }
  for (const [unit, state] of Object.entries(services)) {
    expected.set(`unit ${unit}`, state === 'enabled' ? 'loaded active' : undefined);
    const target = TARGETS[unit.replace(/.*\./u, '')] ?? 'multi-user';
    const isMasked = record.get(`${UNITS}/${unit}`)?.endsWith(' /dev/null') === true;
    const found = isMasked
      ? 'masked'
      : record.has(`${UNITS}/${target}.target.wants/${unit}`)
        ? 'enabled'
        : 'disabled';
    // A masked unit is also disabled.
    if (found !== state && !(isMasked && state === 'disabled'))
      lines.push(`unit ${unit}: expected ${state}, found ${found}`);
  }
  return [...lines, ...differences(expected, record, expected.keys())];
}

function factOf({
  absent,
  link,
  directory,
  secret,
  mode,
  owner = 'root:root',
}: DeclaredFile): string | undefined {
  if (absent) return undefined;
  if (link !== undefined) return `l 777 0:0 ${link}`;
  return `${directory ? 'd' : 'f'} ${Number(mode ?? (secret ? 600 : 644))} ${OWNERS[owner]}`;
}
