/** Finds the node's own accounts that hide one of a directory service. The service can have started after they were created. */
import { readText } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { inBatches } from '../../system/programs.ts';
import type { Circumstances } from '../kind.ts';
import { rowsOf } from './database.ts';
import { askDirectory } from './directory.ts';
import { sourcesIn } from './name-services.ts';

export interface Hiding {
  /** The account of the service that has the same name or ID. */
  readonly hidden: string | undefined;
  /** The service can still be starting. */
  readonly isEarly: boolean;
}

/** These sources of nsswitch.conf can repeat the local accounts. */
const LOCAL = ['files', 'compat', 'systemd', 'db'];
const BOOT_SECONDS = 600;

/** sssd can serve the local accounts too, so an equal one hides nothing. */
const fieldsIn = (row: readonly string[], table: 'passwd' | 'group'): string =>
  row.slice(2, table === 'group' ? 3 : undefined).join(':');

/** Returns nothing on a node without a directory service. */
export async function hidingAmong(
  host: Host,
  table: 'passwd' | 'group',
  names: readonly string[],
): Promise<ReadonlyMap<string, Hiding>> {
  const rows = names.map((name) => rowsOf(host, table).get(name)).filter((row) => row !== undefined);
  const text = host.isLive && rows.length > 0 ? (readText(`${host.root}/etc/nsswitch.conf`) ?? '') : '';
  const services = sourcesIn(text, table).filter((source) => !LOCAL.includes(source));
  if (services.length === 0) return new Map();
  const remote: string[][] = [];
  for (const keys of inBatches(rows.flatMap(([name = '', , id = '']) => [name, id]))) {
    const { stdout } = await askDirectory(host, 'getent', [
      '--service',
      `${table}:${services.join(' ')}`,
      table,
      '--',
      ...keys,
    ]);
    remote.push(...stdout.split('\n').map((line) => line.split(':')));
  }
  const isEarly = host.clock.uptime() < BOOT_SECONDS;
  return new Map(
    rows.map((row) => {
      const [name = '', , id] = row;
      const other =
        remote.find((each) => each[0] === name && fieldsIn(each, table) !== fieldsIn(row, table)) ??
        remote.find((each) => each[0] !== name && each[2] === id);
      return [name, { hidden: other?.[0], isEarly }];
    }),
  );
}

export const textOfHiding = (name: string, hidden: string): string =>
  `the local account ${name} hides ${hidden} of the directory service${hidden === name ? '' : ': declare another ID'}`;

/** An account gives way to one of the same name. An equal ID is only reported. */
export const hidingCircumstances = (name: string, hiding: Hiding | undefined): Circumstances<never> =>
  hiding === undefined ? {} : { isOverdue: hiding.hidden === name, isSettling: hiding.isEarly };
