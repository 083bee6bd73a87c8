/** Reads the plans that apt, dnf and zypper print. A step that is not understood throws, because it could remove a package. Pure. */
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

/** Returns the attributes of each package in the XML of zypper. */
export const solvablesIn = (
  xml: string,
  element = 'solvable',
): readonly Readonly<Record<string, string | undefined>>[] =>
  (xml.match(new RegExp(`<${element} [^>]*`, 'gu')) ?? []).map((tag) =>
    Object.fromEntries(
      Array.from(tag.matchAll(/([\w-]+)="([^"]*)"/gu), ([, name = '', value]) => [name, value]),
    ),
  );

export function changesOfZypper(xml: string): PackageWishes {
  const [, count, summary] =
    /<install-summary [^>]*packages-to-change="(\d+)"[^>]*>([^]*)<\/install-summary>/u.exec(xml) ?? [];
  if (summary === undefined) throw unknown('zypper', 'it has no summary');
  const [arriving, leaving] = [new Map<string, string>(), [] as string[]];
  let steps = 0;
  for (const [, action = '', list = ''] of summary.matchAll(/<(to-[\w-]+)>([^]*?)<\/\1>/gu)) {
    if (
      !/^to-(?:remove|(?:re)?install|(?:up|down)grade(?:-change-arch)?|change-(?:arch|vendor))$/u.test(action)
    )
      throw unknown('zypper', action);
    for (const { type, name, arch, edition = '' } of solvablesIn(list)) {
      // A product or a pattern follows its package.
      if (type !== 'package') continue;
      steps += 1;
      if (action === 'to-remove') leaving.push([name, arch].join('.'));
      else arriving.set([name, arch].join('.'), edition);
    }
  }
  if (steps < Number(count))
    throw unknown('zypper', `it lists ${String(steps)} of its ${String(count)} steps`);
  return new Map([...leaving.map((name) => [name, NOT_INSTALLED] as const), ...arriving]);
}
