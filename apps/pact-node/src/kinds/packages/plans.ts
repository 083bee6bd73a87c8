/** Reads the plans that apt and dnf print. A step that is not understood throws, because it could remove a package. Pure. */
import { NOT_INSTALLED } from '@pact-journal/boot-files/internal/translation';
import { withoutArchitecture, type PackageWishes } from './manager.ts';

const unknown = (manager: string, what: string): Error =>
  new Error(`cannot understand the plan of ${manager}: ${what.slice(0, 200)}`);

const APT_SUMMARY = /^\d+ upgraded, .* (\d+) to remove and \d+ not upgraded\.$/mu;
const APT_STEP = /^(?:(?:Remv|Purg) (\S+)|(?:Inst|Conf) (\S+) (?:\[\S+\] )?\((\S+))/u;
const APT_NOTE = /^(?:$|[NW]: |\d+ not fully installed or removed\.$)/u;

/** The steps follow the summary. */
export function changesOfApt(output: string): PackageWishes {
  const summary = APT_SUMMARY.exec(output);
  if (summary === null) throw unknown('apt', 'it has no summary');
  const changes = new Map<string, string>();
  for (const line of output.slice(summary.index + summary[0].length).split('\n')) {
    const [, gone, name = gone, version = NOT_INSTALLED] = APT_STEP.exec(line) ?? [];
    if (name !== undefined) changes.set(name, version);
    else if (!APT_NOTE.test(line)) throw unknown('apt', line);
  }
  if ([...changes.values()].filter((version) => version === NOT_INSTALLED).length < Number(summary[1]))
    throw unknown('apt', `its steps lack a removal of "${summary[0]}"`);
  return changes;
}

/** Only the table of the transaction shows what a downgrade replaces. */
export function changesOfDnf(output: string): PackageWishes {
  const changes = new Map<string, string>();
  const erased: string[] = [];
  const replaced = Array.from(output.matchAll(/^ +replacing +(\S+)/gmu), ([, name = '']) => name);
  for (const line of output.match(/^--->.*/gmu) ?? []) {
    const [, name = '', version = '', fate = ''] = /^---> Package (\S+) (\S+) will be (.*)/u.exec(line) ?? [];
    if (/^(?:(?:re)?installed|an upgrade|a downgrade|obsoleting)$/u.test(fate)) changes.set(name, version);
    else if (/^(?:obsoleted|upgraded|downgraded)$/u.test(fate)) replaced.push(name);
    else if (fate === 'erased') erased.push(name);
    else throw unknown('dnf', line);
  }
  const [summary = '', count = 0] = /^Remove +(\d+) .*/mu.exec(output) ?? [];
  if (erased.length < Number(count)) throw unknown('dnf', `its steps lack a removal of "${summary}"`);
  // A new version can have another architecture.
  const arriving = new Set([...changes.keys()].map(withoutArchitecture));
  for (const name of [...erased, ...replaced.filter((each) => !arriving.has(withoutArchitecture(each)))])
    if (!changes.has(name)) changes.set(name, NOT_INSTALLED);
  return changes;
}
