/** Checks, and paths that the image owns. */
import {
  appendFileSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { expect, it } from 'vitest';
import { declaring } from '../../system/node/declaring.ts';

const { applies, commit, ends, image, name, pact } = declaring();
const file = (fields: object, path = '/etc/conf') => ({ files: { [path]: fields } });
const modeOf = (path: string) => lstatSync(image().at(path)).mode & 0o7777;
const CHECK = ['sh', '-c', '! grep bad "$0"', '%s'];

it.each([{ content: 'bad\n' }, { lines: ['bad'] }, { block: 'bad' }])(
  'a check keeps %o away',
  async (fields) => {
    image().put('/etc/conf', 'image\n');
    const undo = await commit(file({ ...fields, check: CHECK }));
    expect(await ends('apply', 1)).toContain(
      'files /etc/conf (failed: the check has ended with status 1: bad)',
    );
    expect(image().read('/etc/conf')).toBe('image');
    await applies(file({ content: 'good\n', check: CHECK }));
    await undo();
    expect(image().read('/etc/conf')).toBe('image');
    expect(readdirSync(image().at('/etc')).filter((each) => each.startsWith('.'))).toEqual([]);
  },
);

it('the check of a secret prints nothing of it', async () => {
  await commit(file({ content: 'bad word', secret: true, check: CHECK }));
  expect(await ends('apply', 1)).toContain('(failed: the check has ended with status 1)');
});

it('a rollout that only removes something of the image has a wave', async () => {
  image().put('/etc/conf', 'image');
  image().put('/run/remove.toml', 'remove.files = ["/etc/conf"]');
  image().watch();
  const flags = ['--vcluster', name(), '--rollout=1', '--healthy-for=1s', '--wait'];
  expect(await pact('commit', '-f', image().at('/run/remove.toml'), ...flags)).toContain(`${name()}: passed`);
  expect(await pact('set', 'packages', 'telnet', '--absent', ...flags)).toContain(`${name()}: passed`);
  expect(image().read('/etc/conf')).toBeUndefined();
});

it('a check has a time limit', async () => {
  await commit(file({ content: 'x', check: ['tail', '-f', '%s'], timeout: 1 }));
  expect(await ends('apply', 1)).toContain('the check did not end within 1 s');
});

it('the command of a file in an image does not run on this machine', async () => {
  await applies(file({ content: 'x', run: ['touch', image().at('/ran')] }));
  expect(existsSync(image().at('/ran'))).toBe(false);
});

it('a mode alone leaves the content to the image', async () => {
  image().put('/usr/bin/wall', 'old', 0o755);
  const undo = await applies(file({ mode: '0700' }, '/usr/bin/wall'));
  expect(modeOf('/usr/bin/wall')).toBe(0o700);
  writeFileSync(image().at('/usr/bin/wall'), 'updated');
  await ends('diff', 0);
  await undo();
  expect([modeOf('/usr/bin/wall'), image().read('/usr/bin/wall')]).toEqual([0o755, 'updated']);
  await commit(file({ mode: '0700' }, '/usr/bin/missing'));
  expect(await ends('apply', 1)).toContain('the node has no such path');
});

it('each way to declare a path can follow another, and the exact bytes return', async () => {
  const original = Buffer.from('# caf\xe9\n#Port 22\nMatch all\nlast', 'latin1');
  writeFileSync(image().at('/etc/conf'), original, { mode: 0o644 });
  const text = () => readFileSync(image().at('/etc/conf'), 'latin1');
  const steps = [
    [
      { lines: ['Port 1', 'New'], replaces: ['^#?Port '], before: '^Match', mode: '0600' },
      '# caf\xe9\nPort 1\nNew\nMatch all\nlast\n',
    ],
    [{ lines: ['New'], after: '^#' }, '# caf\xe9\n#Port 22\nNew\nMatch all\nlast\n'],
    [{ content: 'whole\n' }, 'whole\n'],
    [
      { block: 'a\nb', comment: ';', before: 'last' },
      '# caf\xe9\n#Port 22\nMatch all\n; BEGIN pact-journal\na\nb\n; END pact-journal\nlast\n',
    ],
    [{ lines: [], replaces: ['^#'] }, 'Match all\nlast\n'],
  ] as const;
  const undos = [];
  for (const [fields, expected] of steps) {
    undos.push([text(), await applies(file(fields))] as const);
    expect([text(), modeOf('/etc/conf')]).toEqual([expected, 'mode' in fields ? 0o600 : 0o644]);
  }
  for (const [before, undo] of undos.reverse()) {
    await undo();
    expect(text()).toBe(before);
  }
  expect(modeOf('/etc/conf')).toBe(0o644);
});

it.each([{ lines: ['b=2'], replaces: ['^b='] }, { block: 'a=1' }])(
  'the undo of %o keeps what another program has added',
  async (fields) => {
    image().put('/etc/conf', 'a=1\nb=1\nc=1\n');
    const undo = await applies(file(fields));
    appendFileSync(image().at('/etc/conf'), 'd=1\n');
    await ends('diff', 0);
    await undo();
    expect(image().read('/etc/conf')).toBe('a=1\nb=1\nc=1\nd=1');
  },
);

it('a link replaces a directory, which returns with its files', async () => {
  image().put('/var/spool/cron/root', 'job');
  const undo = await applies(file({ link: '../common' }, '/var/spool/cron'));
  expect(readlinkSync(image().at('/var/spool/cron'))).toBe('../common');
  await undo();
  expect([image().read('/var/spool/cron/root'), readdirSync(image().at('/var/spool'))]).toEqual([
    'job',
    ['cron'],
  ]);
});

it('a purged folder has only declared files, and the others return', async () => {
  for (const path of ['README', 'deep/old', 'other/file']) image().put(`/etc/rules.d/${path}`, path);
  const listed = () => readdirSync(image().at('/etc/rules.d'), { recursive: true }).sort();
  const before = listed();
  const undo = await applies({
    files: { '/etc/rules.d': { directory: true, purge: true }, '/etc/rules.d/deep/new': { content: 'x' } },
  });
  expect(listed()).toEqual(['deep', 'deep/new']);
  image().put('/etc/rules.d/manual', 'x');
  expect(await ends('diff', 1)).toContain('has undeclared files: "manual"');
  await applies(file({ content: 'declared' }, '/etc/rules.d/README'));
  await pact('unset', 'files', '/etc/rules.d', '--vcluster', name());
  await ends('apply', 0);
  expect(image().read('/etc/rules.d/README')).toBe('declared');
  await undo();
  expect([listed(), image().read('/etc/rules.d/README')]).toEqual([[...before, 'manual'].sort(), 'README']);
});

it('the parts of a path add to its edit in a wider scope, and each ends alone', async () => {
  image().put('/etc/conf', 'a=1\nb=1\n');
  const undoWider = await applies(file({ lines: ['a=2'], replaces: ['^a='], check: CHECK }));
  const node = `--node=${name()}`;
  await pact('set', 'files', '/etc/conf', '--line', 'c=1', '--part', 'gpu', node);
  await applies(file({ block: 'text', part: 'site' }), node);
  const block = '# BEGIN pact-journal site\ntext\n# END pact-journal site';
  expect(image().read('/etc/conf')).toBe(`a=2\nb=1\nc=1\n${block}`);
  for (const [line, problem] of [
    ['bad', 'the check has ended'],
    ['{{ variables.none }}', 'stays as it is'],
  ]) {
    await commit(file({ lines: [line], part: 'gpu', template: true }), node);
    expect(await ends('apply', 1)).toContain(problem);
    expect(image().read('/etc/conf')).toBe(`a=2\nb=1\nc=1\n${block}`);
  }
  appendFileSync(image().at('/etc/conf'), 'manual\n');
  await pact('unset', 'files', '/etc/conf#gpu', node);
  await undoWider();
  expect(image().read('/etc/conf')).toBe(`a=1\nb=1\nmanual\n${block}`);
  await commit(file({ content: 'whole' }));
  expect(await ends('apply', 1)).toContain('the whole path is declared, so it can have no part');
  await pact('unset', 'files', '/etc/conf#site', node);
  await undoWider();
  expect(image().read('/etc/conf')).toBe('a=1\nb=1\nmanual');
});

it('an initial content is replaced and removed only while it is unchanged', async () => {
  image().put('/etc/image', 'image', 0o600);
  await applies(file({ content: 'one\n' }, '/etc/grown'));
  appendFileSync(image().at('/etc/grown'), 'job\n');
  const paths = ['/etc/image', '/etc/grown', '/etc/conf'];
  const initial = (content: string) => ({
    files: Object.fromEntries(paths.map((path) => [path, { content, initial: true }])),
  });
  const texts = () => paths.map((path) => image().read(path));
  await applies(initial('one\n'));
  expect([...texts(), modeOf('/etc/image')]).toEqual(['image', 'one\njob', 'one', 0o600]);
  await applies(initial('two\n'));
  expect(texts()).toEqual(['image', 'one\njob', 'two']);
  for (const path of paths) await pact('unset', 'files', path, '--vcluster', name());
  await ends('apply', 0);
  expect(texts()).toEqual(['image', 'one\njob', undefined]);
});
