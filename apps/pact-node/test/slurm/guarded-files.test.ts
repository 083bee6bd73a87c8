/** Which changes of files reach the guard. The controller has one job, which survives a trial whose configuration has its partition. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { checkJob, runJob } from '../../src/jobs/commands.ts';
import { file, type Declared } from '../bundles.ts';
import { edit, ModelNode, purge } from '../declared/node.ts';
import { directory, link, text, type Layout } from '../paths/disk.ts';

const [LONG, RENAMED] = ['PartitionName=long\n', 'PartitionName=other\n'];
const [CONFIG, PART, SPARE] = ['/etc/slurm/slurm.conf', '/etc/slurm/one/part', '/etc/slurm/spare'];
const SLURM = 64_030;
const JOB = '1|RUNNING|0|bob|0|n1|None|\n';
const RECONFIGURE = runJob([60, 'scontrol', 'reconfigure']);
const DROPS = /the controller would drop 1 of its jobs/u;
const MISSING = /cannot tell .* Slurm could not read/u;

const linked = (path: string, target: string): Declared => ({ type: 'link', path, target });
const absent = (path: string): Declared => ({ type: 'absent', path });

class Controller extends ModelNode {
  /** The included file at the time of each trial. */
  readonly trials: (string | undefined)[] = [];
  /** The topology.conf that the last trial has got. */
  topology: string | undefined;

  constructor(layout: Layout = {}) {
    super({
      '/etc/pact/slurm': text(''),
      [CONFIG]: text('ClusterName=Test\nInclude %c.conf\nInclude spare\n'),
      '/etc/slurm/test.conf': text('include \\\n current/part\n'),
      '/etc/slurm/current': link('one'),
      '/etc/slurm/two/part': text(RENAMED),
      [PART]: text(LONG),
      [SPARE]: text(''),
      ...layout,
    });
    this.host = { ...this.host, isLive: true, clock: { ...this.host.clock, sleep: () => Promise.resolve() } };
    this.respond = (words, input) => {
      if (words.includes('false')) throw new Error('refused');
      if (words[0] === 'pgrep') return words.includes('slurmctld') ? '7 slurmctld\n' : '';
      if (words[0] !== 'unshare') return words[0] === 'squeue' ? JOB : '';
      this.trials.push(this.disk.read(PART));
      this.topology = this.disk.read(`${String(words[words.indexOf('trial') + 2])}/topology.conf`);
      return input.includes(LONG) ? JOB : '';
    };
  }

  get hasReconfigured(): boolean {
    return this.commands.some((each) => each.includes('scontrol reconfigure'));
  }
}

describe('a change that would drop a job is never in place', () => {
  it.each<[string, readonly Declared[], RegExp]>([
    ['a nested file that a command loads', [file(PART, RENAMED, RECONFIGURE)], DROPS],
    ['a file without a command', [file(PART, RENAMED)], DROPS],
    ['the same file under another path', [file('/etc/slurm/current/part', RENAMED)], DROPS],
    ['a link in its place', [linked(PART, '../two/part')], DROPS],
    ['a link above it', [linked('/etc/slurm/current', 'two')], DROPS],
    ['an edit', [edit(PART, {}, RENAMED, { edit: 'lines', replaces: ['^Partition'] })], DROPS],
    ['its removal', [absent(PART)], MISSING],
    ['a purge of its directory', [purge('/etc/slurm/one')], MISSING],
    ['its removal with the line that includes it', [absent(PART), file('/etc/slurm/test.conf', '')], DROPS],
    ['a pattern, which Slurm does not expand', [file(CONFIG, 'Include one/*\n')], MISSING],
    ['a file that includes itself', [file(PART, 'Include one/part\n')], MISSING],
  ])('%s', async (_, items, reason) => {
    const node = new Controller();
    expect(await node.apply(items)).toMatch(reason);
    expect(new Set([...node.trials, node.disk.read('/etc/slurm/current/part')])).toEqual(new Set([LONG]));
    expect(node.hasReconfigured).toBe(false);
  });

  it.each<[string, Declared, RegExp]>([
    ['a file', file(SPARE, LONG), DROPS],
    ['an edit', edit(SPARE, {}, LONG), DROPS],
    ['a link', linked(SPARE, '../../srv/long'), DROPS],
  ])('the end of %s', async (_, item, reason) => {
    const node = new Controller({ [PART]: text(''), '/srv/long': text(LONG) });
    expect(await node.apply([item])).toBe('');
    expect(await node.apply([])).toMatch(reason);
    expect(readFileSync(node.disk.at(SPARE), 'utf8')).toBe(LONG);
    expect(await node.apply([], { accepts: ['unit:slurmctld.service'] })).toBe('');
    expect(node.disk.read(SPARE)).toBe('');
  });
});

describe('SlurmUser must be able to read the files', () => {
  const UNREADABLE = /runs as slurm, and could not read \/etc\/slurm\//u;
  const SETTINGS = 'SlurmUser=slurm\nInclude one/part\n';
  const part = (mode: number, owner = '0:0'): Declared => ({ ...file(PART, LONG), mode, owner });

  function controller(): Controller {
    const node = new Controller({ [CONFIG]: text(SETTINGS), [SPARE]: text('', 0, 0o600) });
    const { respond } = node;
    node.respond = (words, input) => {
      if (words[0] === 'setpriv') throw new Error('refused');
      if (words[0] === 'id') return words[1] === '-u' ? `${String(SLURM)}\n` : `${String(SLURM)} 77\n`;
      return respond(words, input);
    };
    return node;
  }

  it.each<[string, Declared]>([
    ['only a new mode', part(0o600)],
    ['another group', part(0o640, '0:78')],
    ['an owner without the permission', part(0o044, `${String(SLURM)}:0`)],
    ['an edit of the mode', edit(PART, { mode: 0o600 })],
    ['a file next to slurm.conf', file('/etc/slurm/gres.conf', '')],
    ['a link to a private file', linked(PART, '../spare')],
    ['a private file that is newly included', { ...file(CONFIG, `${SETTINGS}Include spare\n`), mode: 0o644 }],
  ])('%s is refused', async (_, item) => {
    const node = controller();
    expect(await node.apply([item])).toMatch(UNREADABLE);
    expect(await node.apply([item], { accepts: ['unit:slurmctld.service'] })).toBe('');
  });

  it.each<[string, Declared]>([
    ['its own file', part(0o400, `${String(SLURM)}:0`)],
    ['a file of one of its groups', part(0o640, '0:77')],
    ['a key that munge does not need', file('/etc/slurm/slurm.key', '')],
  ])('%s is accepted', async (_, item) => {
    expect(await controller().apply([item])).toBe('');
  });
});

describe('the files of one change are judged together', () => {
  it('so a partition can move between them, also with the end of a declaration', async () => {
    const node = new Controller();
    expect(await node.apply([file(PART, '', RECONFIGURE), file(SPARE, LONG)])).toBe('');
    expect([node.trials, node.hasReconfigured]).toEqual([[LONG], true]);
    expect(await node.apply([file(PART, LONG)])).toBe('');
    expect([node.disk.read(PART), node.disk.read(SPARE)]).toEqual([LONG, '']);
  });

  it('so a new file can arrive with the line that includes it', async () => {
    const node = new Controller();
    expect(await node.apply([file(CONFIG, 'Include /srv/z\n'), file('/srv/z', LONG)])).toBe('');
    expect(node.trials).toHaveLength(1);
  });

  it('so one is put back if another fails', async () => {
    const node = new Controller();
    const items = [file(PART, '', RECONFIGURE), file(SPARE, LONG, checkJob([60, 'false', '%s']))];
    expect(await node.apply(items)).toMatch(/one\/part: .*another file of Slurm has failed/u);
    expect([node.disk.read(PART), node.hasReconfigured]).toEqual([LONG, false]);
    expect(await node.apply([file(PART, '', RECONFIGURE), file(SPARE, LONG)])).toBe('');
    expect([node.disk.read(PART), node.hasReconfigured]).toEqual(['', true]);
  });
});

it('the trial gets the new files next to slurm.conf, with those that they include', async () => {
  const node = new Controller({ '/etc/slurm/topology.conf': text('Include leaves\n') });
  expect(await node.apply([file('/etc/slurm/leaves', 'SwitchName=new\n')])).toBe('');
  expect(node.topology).toContain('SwitchName=new');
});

it("the directory can belong to Slurm's own user", async () => {
  const owned = directory(SLURM);
  const node = new Controller({
    '/etc/slurm': owned,
    '/etc/slurm/one': owned,
    '/etc/slurm/current': link('one', SLURM),
  });
  expect(await node.apply([file(PART, RENAMED)])).toMatch(DROPS);
  expect(await node.apply([file(PART, `# new\n${LONG}`)])).toBe('');
});

it('a file on a file server is checked too, also at the end of its declaration', async () => {
  const node = new Controller({ [PART]: text('') });
  node.mount('/etc/slurm');
  expect(await node.apply([file(SPARE, LONG)])).toBe('');
  expect(await node.apply([file(SPARE, RENAMED)])).toMatch(DROPS);
  expect(await node.apply([])).toMatch(DROPS);
  expect(node.disk.read(SPARE)).toBe(LONG);
});

it('other files need no trial, and a refusal does not hold them back', async () => {
  const node = new Controller();
  const others = [file('/etc/slurm/epilog', 'new'), file('/etc/slurm/two/part', '')];
  expect([await node.apply(others), node.trials]).toEqual(['', []]);
  expect(await node.apply([file('/etc/slurm/epilog', 'newer'), file(PART, RENAMED)])).not.toContain('epilog');
  expect(node.disk.read('/etc/slurm/epilog')).toBe('newer');
});
