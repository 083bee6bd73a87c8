/** A release applies a change. Then the present member and pact-node take over: they must change nothing, and can undo all of it. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../cluster/processes.ts';
import { merged, type Edit } from './declaration.ts';
import { HOME } from './endings.ts';
import { generate, STANDING, type Change } from './generate.ts';
import { ADMIN, Member } from './member.ts';
import { TestNode } from './node.ts';
import { differences, recordOf } from './record.ts';
import { assertNone, editsOf, Trial } from './trial.ts';

export const UPGRADE_INDEX = 90;
const PROGRAM_FOLDER = '/usr/lib/pact-node';

/** Has each type of item that a member sends or a node derives. Some of them can only wait for a reboot, or are left out. */
const EVERY_KIND = {
  quality: 'either',
  files: {
    '/etc/site/solo.conf': {
      content: 'declared\n',
      restart: 'solo',
      check: ['test', '-s', '%s'],
      run: ['true'],
    },
    '/srv/private': { content: 'secret\n', secret: true, owner: 'daemon:adm' },
    '/srv/link': { link: 'file' },
    '/srv/replaced': { absent: true },
    '/srv/rules': { directory: true, mode: '0750', purge: true },
    '/srv/edited': { lines: ['b=2'], replaces: ['^b='], mode: '0600' },
    '/srv/program': { owner: 'mail:users' },
    '/srv/template': { content: '{{variables.missing}}', template: true },
    '/etc/bash.bashrc': { lines: ['umask 022'], replaces: ['^umask'], after: '^#' },
    '/etc/pact/cmdline': { content: 'undo.test=1\n' },
    '/etc/modules-load.d/site.conf': { content: 'kernel\n' },
    '/etc/sysctl.d/site.conf': { content: 'net.ipv4.tcp_retries1 = 4\n', restart: 'systemd-sysctl' },
    '/etc/sysusers.d/vendor.conf': { content: 'u vendor 4002 - /tmp /bin/sh\nm vendor video\n' },
    '/etc/tmpfiles.d/site.conf': { content: 'd /srv/made 1777\n' },
  },
  services: { 'idle.service': 'enabled', 'tuned.service': 'disabled', 'victim.service': 'masked' },
  kernel: { 'net.ipv4.tcp_retries2': '7' },
  mounts: { '/mnt/empty': { source: 'tmpfs', type: 'tmpfs', options: 'size=1024k' } },
  network: { ib0: 'ip=192.0.2.9/24 mtu=2044 optional=yes' },
  packages: { stock: '2', extra: '*' },
  users: {
    guest: {
      uid: 4001,
      home: '/tmp',
      groups: ['sudo'],
      ssh_keys: [`ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`],
    },
    games: { absent: true },
  },
  unix_groups: { lab: { gid: 10_000, members: ['daemon'] } },
} as Edit;

/** Releases before 0.15.0 refuse these. */
const NEWER_FILES = {
  '/srv/seeded': { content: 'first\n', initial: true },
  '/srv/joined': { lines: ['c=3'], part: 'site' },
};

/** A restart gives a unit another ID, and a new version of a path has another time. */
const TRACES = `systemctl show --property=Id,InvocationID '*.service' '*.mount' | paste - - - | grep -v pact-node | sort
  find /etc /srv /mnt -path /etc/pact/state -prune -o -printf '%p %i %C@\\n'`;

export class UpgradeRoom {
  readonly #release: string;
  readonly #member = new Member(UPGRADE_INDEX);
  readonly #node: TestNode;

  /** `release`: the folder of a built release. */
  constructor(directory: string, release: string) {
    this.#release = release;
    this.#node = new TestNode(UPGRADE_INDEX, directory);
  }

  /** The first change has every kind of item. */
  trialOf(seed: number, number: number): Trial {
    const drawn = generate(seed, number);
    const isSimple = ({ quality = 'good', busy }: Edit): boolean => quality === 'good' && busy === undefined;
    const layers: Change['layers'] =
      number === 1
        ? [new Map([['every kind', EVERY_KIND]])]
        : drawn.layers.map((layer) => new Map([...layer].filter(([, edit]) => isSimple(edit))));
    return new Trial({ ...drawn, layers, ending: 'rollback' }, this.#member, this.#node, false);
  }

  /** `output`: a folder for the bundle and the records of the release. */
  async play(trial: Trial, output?: string): Promise<void> {
    const { change, member, node } = trial;
    const [scope, isEveryKind] = [`--vcluster=${HOME}`, change.number === 1];
    const setPolicy = (setting: string): Promise<string> => trial.command(['policy', 'set', HOME, setting]);
    await Promise.all([
      // In a checkout, bin/pact-journal.js is only a launcher. Its server would still answer for a moment after the kill.
      member.start(join(this.#release, 'apps/journal-server/dist/cli.js')),
      node.boot(),
    ]);
    await node.run(`cp -a ${PROGRAM_FOLDER}/*.cjs /var/tmp`);
    const built = join(this.#release, 'apps/pact-node/dist');
    for (const name of readdirSync(built))
      copyFileSync(join(built, name), node.outside(`${PROGRAM_FOLDER}/${name}`));
    await eventually(() => trial.commit(STANDING, [scope]), 30_000);
    await setPolicy('--set=manage_packages=true');
    await member.command(['node', 'assign', node.name, HOME]);
    await member.command(['node', 'register', node.name, `--mac=${node.mac}`]);
    await node.follow(member.address, readFileSync(ADMIN.PACT_CA, 'utf8'));
    await trial.checkApplied([]);
    await node.run('systemctl start dbus systemd-logind');
    const first = await recordOf(node);

    const hasNewerFiles =
      isEveryKind && readFileSync(join(this.#release, 'CHANGELOG.md'), 'utf8').includes('\n## 0.15.0\n');
    const entries: number[] = [];
    for (const layer of change.layers) {
      const declaration = isEveryKind ? EVERY_KIND : merged(editsOf([layer]));
      const values = {
        ...declaration,
        quality: undefined,
        files: {
          ...declaration.files,
          ...(hasNewerFiles && NEWER_FILES),
          '/srv/mark': { content: `${entries.length}` },
        },
      };
      entries.push(await trial.commit(values, [scope, '--force']));
      await trial.settled(!isEveryKind);
    }
    if (isEveryKind) await setPolicy('--set=record_sessions=true');
    await trial.settled(!isEveryKind);
    await node.run('systemctl stop pact-node');
    const look = async (): Promise<ReadonlyMap<string, string>> => {
      const printed = await node.run('pact-node apply 2>&1 || :');
      const { records } = JSON.parse(await node.run('cat /etc/pact/state/records.json')) as {
        records: [string, { line: string; progress: string }][];
      };
      const lines = [...printed.split('\n'), ...(await node.run(TRACES)).split('\n')];
      const facts = [
        ...lines.map((line) => [line, 'present'] as const),
        ...records.map(([id, { line, progress }]) => [id, JSON.stringify([line, progress])] as const),
      ];
      // The one intended change: a node with mounts gets their generator, which changes the times of its directories too.
      const generator = /^\/etc\/systemd(?:\/system-generators)? |\/system-generators\/pact-mounts/u;
      return new Map(facts.filter((fact) => !generator.test(fact.join(' '))));
    };
    const before = await look();
    if (output !== undefined) {
      mkdirSync(output, { recursive: true });
      for (const name of ['bundle', 'records.json'])
        copyFileSync(node.outside(`/etc/pact/state/${name}`), join(output, name));
    }

    await member.upgrade();
    await node.run(`cp -a /var/tmp/*.cjs ${PROGRAM_FOLDER}`);
    assertNone('the first run after the upgrade has changed the node:', differences(before, await look()));
    // The generator stays, because the node keeps a mount.
    const generator = [...(await recordOf(node))].filter(([name]) => name.includes('/system-generators'));
    if (!generator.some(([name]) => name.endsWith('/pact-mounts')))
      throw new Error('the upgrade has not installed the generator of mounts');
    await node.run('systemctl start pact-node');
    if (isEveryKind) await setPolicy('--set=record_sessions=false');
    await trial.command(['rollback', scope, `--to=${(entries[0] ?? 0) - 1}`]);
    await trial.checkUndone(new Map([...first, ...generator]));
  }
}
