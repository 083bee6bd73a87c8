/** Units that are enabled, disabled or masked.  */
import { dirname } from 'node:path';
import { UNIT, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { cached, type Scene } from '../scene.ts';
import {
  bestEffort,
  exists,
  makeLink,
  makeOpenFolder,
  removeFile,
  removeIfEmpty,
  statOf,
} from '../system/files.ts';
import { mustRun } from '../system/programs.ts';
import { hasMasked } from '../units/memory.ts';
import {
  hasJob,
  isRunning,
  isStopped,
  isTemplate,
  mayBeInactive,
  showUnits,
  STARTERS,
  unitsIn,
  type UnitFacts,
} from '../units/systemd.ts';
import {
  companionsOf,
  controlOptions,
  linksOf,
  readFileStates,
  readUnitLinks,
  realName,
  UNIT_FOLDERS,
  type UnitLink,
} from '../units/unit-files.ts';
import { NotApplied, STAGES, unless, type ItemKind } from './kind.ts';
import { isGenerated } from './paths/archives.ts';
import { touch } from './paths/labels.ts';

interface DeclaredUnit {
  readonly unit: string;
  readonly state: string;
}

interface Member {
  readonly unit: string;
  readonly state: string;
  readonly links: readonly UnitLink[];
  /** Undefined without a running systemd. */
  readonly facts: UnitFacts | undefined;
}

interface Family {
  readonly wanted: string;
  readonly named: Member;
  /** The units in its `Also=` that are not declared themselves. */
  readonly companions: readonly Member[];
  /** It has no links: a socket, for example, enables and starts it. */
  readonly isIndirect: boolean;
  /** An earlier declaration has masked it. */
  readonly hasOwnMask: boolean;
  readonly paused: ReadonlySet<string>;
}

export interface UnitOriginal {
  readonly unit: string;
  readonly state: string;
  readonly ran: boolean;
  /** Format 1 has kept only the state. */
  readonly links?: readonly UnitLink[];
}

const declaredKeys = cached(
  ({ host, bundle }: Scene) =>
    new Set(bundle.items.map(({ type, key }) => (type === UNIT.type ? realName(host, key) : key))),
);

const isWant = ([path]: UnitLink): boolean => !UNIT_FOLDERS.includes(dirname(path));

function stateOf(printed = 'missing', links: readonly UnitLink[] = []): string {
  const wants = links.filter(isWant);
  // An archive disables a unit with a link to /dev/null.
  if (printed === 'enabled' && wants.some(([, target]) => target === '/dev/null')) return 'disabled';
  if (/^(?:enabled|masked|disabled|missing)/u.test(printed)) return printed;
  // A unit without an [Install] section is enabled by a link that this program adds.
  return wants.some(([path, target]) => path.startsWith('/etc/') && target !== '/dev/null')
    ? 'enabled'
    : printed;
}

const isOn = ({ state }: Member): boolean => state.startsWith('enabled');

/** Returns the units that start or stop with the declaration. */
function workersOf({ wanted, named, companions, isIndirect }: Family): readonly Member[] {
  if (wanted === 'enabled')
    return isIndirect ? companions.filter(({ state }) => /^(?:en|dis)abled/u.test(state)) : [named];
  return [...companions.filter(({ unit }) => isIndirect || /\.(?:socket|timer|path)$/u.test(unit)), named];
}

function fileDifference(
  wanted: string,
  { named, companions, isIndirect, hasOwnMask }: Family,
): string | undefined {
  const isRight = wanted === 'disabled' ? !isOn(named) && !hasOwnMask : named.state === wanted || isIndirect;
  const other = companions.find((each) =>
    wanted === 'disabled' ? isOn(each) : /^(?:disabled|enabled-)/u.test(each.state),
  );
  const shown = /^(?:enabled|masked|missing)/u.test(named.state) ? named.state : 'disabled';
  return unless(isRight, `is ${shown}`) ?? (other && `${other.unit} is ${other.state}`);
}

function activityDifference({ unit, facts }: Member, { wanted, paused }: Family): string | undefined {
  if (facts === undefined || hasJob(facts)) return undefined;
  if (wanted === 'enabled')
    return unless(isRunning(facts) || mayBeInactive(facts) || paused.has(unit), 'does not run');
  // Other units and D-Bus can start a disabled unit, too.
  return unless(
    isStopped(facts) || (wanted === 'disabled' && unitsIn(facts, [...STARTERS, 'BusName']).length > 0),
    'runs',
  );
}

async function setState({ host }: Scene, unit: string, wanted: string, isIndirect: boolean): Promise<void> {
  const control = (...args: readonly string[]): Promise<string> =>
    mustRun(host, 'systemctl', [...controlOptions(host), ...args, '--', unit]);
  const links = (): readonly UnitLink[] => linksOf(unit, readUnitLinks(host));
  const look = async (): Promise<string> => stateOf((await readFileStates(host, [unit])).get(unit), links());
  touch(host, '/etc/systemd/system/');
  if (wanted === 'masked') return void (await control('mask'));
  for (const link of links())
    if (link[1] === '/dev/null' && (wanted === 'enabled' || !isWant(link))) removeFile(host.root + link[0]);
  if ((await look()) === 'missing') {
    if (wanted === 'enabled') throw new NotApplied({ code: 'noSuchUnit' });
  } else if (wanted === 'enabled') {
    await control('enable');
    if (!isIndirect && (await look()) !== 'enabled') await control('add-wants', 'multi-user.target');
  } else {
    if (readUnitLinks(host).some(([path]) => path.startsWith('/run/'))) await control('--runtime', 'disable');
    await control('disable');
  }
}

/** Leaves the paths alone that the journal declares. */
function setLinks(scene: Scene, unit: string, wanted: readonly UnitLink[]): void {
  const { host } = scene;
  touch(host, '/etc/systemd/system/');
  for (const link of linksOf(unit, readUnitLinks(host))) {
    if (declaredKeys(scene).has(link[0]) || wanted.some((each) => each.join() === link.join())) continue;
    removeFile(host.root + link[0]);
    if (isWant(link)) removeIfEmpty(host.root + dirname(link[0]));
  }
  addLinks(
    scene,
    wanted.filter(([path]) => !declaredKeys(scene).has(path)),
  );
}

function addLinks({ host: { root } }: Scene, links: readonly UnitLink[]): void {
  for (const [path, target] of links) {
    makeOpenFolder(root + dirname(path));
    if (statOf(root + path) === undefined) makeLink(target, root + path);
  }
}

function originalOf(scene: Scene, member: Member): UnitOriginal {
  const { unit, state, facts } = member;
  // The links of archives and of other items are not the image's.
  const links = member.links.filter(
    ([path]) => !isGenerated(scene, path) && scene.state.originals.get(path) !== null,
  );
  // An image runs what it has enabled.
  const ran =
    facts === undefined || scene.host.isBooting
      ? isOn(member) && links.length === member.links.length
      : isRunning(facts) || scene.pausedUnits.has(unit);
  return { unit, state, links, ran };
}

export const unitKind: ItemKind<DeclaredUnit, Family, UnitOriginal, ItemOf<typeof UNIT>> = {
  format: UNIT,
  stage: STAGES.units,
  namesUnit: true,
  declare: ({ unit, state }, { host }) => ({
    unit: state === 'masked' ? unit : realName(host, unit),
    state,
  }),
  async observer(scene, all) {
    const { host } = scene;
    const readCompanions = ({ unit, state }: DeclaredUnit): readonly string[] =>
      state === 'masked' ? [] : companionsOf(host, unit);
    // A unit file can be a link to a file server that does not answer. That must fail only its own item.
    const companions = new Map(
      all.flatMap((each) => bestEffort(() => [[each.unit, readCompanions(each)] as const]) ?? []),
    );
    const units = [...companions].flat(2);
    const [states, facts] = await Promise.all([
      readFileStates(host, units),
      host.hasSystemd ? showUnits(host, units) : undefined,
    ]);
    const allLinks = readUnitLinks(host);
    const member = (unit: string): Member => {
      const links = linksOf(unit, allLinks);
      return {
        unit,
        links,
        state: stateOf(states.get(unit), links),
        facts: isTemplate(unit) ? undefined : facts?.(unit),
      };
    };
    return ({ unit, state: wanted }, { id }) => {
      const [named, others] = [member(unit), companions.get(unit) ?? readCompanions({ unit, state: wanted })];
      const isIndirect = named.state === 'indirect' && others.length > 0;
      const hasOwnMask = named.state === 'masked' && hasMasked(scene.state.records.get(id));
      return {
        wanted,
        named,
        isIndirect,
        hasOwnMask,
        companions: others.filter((each) => !declaredKeys(scene).has(each)).map(member),
        paused: scene.pausedUnits,
      };
    };
  },
  fields: {
    state: fileDifference,
    unit: (_, family) =>
      workersOf(family)
        .map((each) => activityDifference(each, family))
        .find(Boolean),
  },
  circumstances: ({ observed: family, scene }) => ({
    present: [family.named, ...family.companions].map((each) => [
      `unit ${each.unit}`,
      originalOf(scene, each),
    ]),
    // It is not known yet what a missing unit starts.
    jobs: [
      'system/units',
      ...workersOf(family)
        .filter(({ state }) => family.wanted !== 'enabled' || state !== 'missing')
        .map(({ unit }) => `${family.wanted === 'enabled' ? 'start' : 'stop'}/${unit}`),
    ],
    isSettling: family.named.facts !== undefined && hasJob(family.named.facts),
  }),
  async put({ declared: { unit, state }, observed: family, scene }) {
    const before = readUnitLinks(scene.host);
    const protect = companionsOf(scene.host, unit).filter((each) => declaredKeys(scene).has(each));
    if (fileDifference(state, family) !== undefined) await setState(scene, unit, state, family.isIndirect);
    for (const other of protect) setLinks(scene, other, linksOf(other, before));
    // `disable` also removes the link to a unit file in another folder.
    addLinks(
      scene,
      family.named.links.filter((link) => !isWant(link) && link.every((each) => each.endsWith(`/${unit}`))),
    );
  },
  async restore({ scene }, originals) {
    for (const { unit, state, links } of originals) {
      if (links === undefined || exists(`${scene.host.root}/etc/init.d/${unit.replace(/\.service$/u, '')}`)) {
        const present = (await readFileStates(scene.host, [unit])).get(unit);
        if (present !== 'missing' && present !== state) await setState(scene, unit, state, false);
      }
      if (links !== undefined) setLinks(scene, unit, links);
    }
  },
  restoreJobs: (_, originals) => [
    'system/units',
    ...originals.map(({ unit, ran }) => `${ran ? 'start' : 'stop'}/${unit}`),
  ],
};
