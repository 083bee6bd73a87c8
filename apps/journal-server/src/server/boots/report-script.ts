/** The script with which a node compares itself with its configuration: `GET /boot/pact-report.sh`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findPackage } from '../../package-folder.ts';

const NAME = 'pact-report.sh';

/** Returns the script as one file, with the parts that it would load. */
export function reportScript(): string {
  const deploy = join(findPackage()?.path ?? '.', 'deploy');
  const read = (...path: readonly string[]): string => readFileSync(join(deploy, ...path), 'utf8');
  const kinds = readdirSync(join(deploy, 'pact-report/kinds')).map((name) => `kinds/${name}`);
  return read(NAME).replace(/^for part in ([\w -]+); do\n[^]*^# End of the applier\n/mu, (_, parts: string) =>
    [...parts.split(' ').map((part) => `${part}.sh`), ...kinds.sort()]
      .map((file) => read('pact-report', file))
      .join('\n'),
  );
}
