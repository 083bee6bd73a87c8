/** The real needrestart evaluates the site's exclusions. */
import { beforeEach, expect, it } from 'vitest';
import { needs } from '../../../../tests/support/programs.ts';
import { verdicts, type Process } from '../running-services.ts';

beforeEach((context) => needs(context, 'needrestart'));

/** No real process has the larger IDs. */
const PROCESSES: readonly Process[] = [
  [process.pid, 'runner', 0, true],
  [9_000_001, 'datafs', 0, true],
  [9_000_002, 'keys', 0, true],
];

it.each([
  ['# nothing', ''],
  ['$nrconf{override_rc} = { qr(^runner) => 0, qr(^datafs) => 1 };', 'runner'],
  ['$nrconf{override_rc} = { qr(^run) => 0, qr(^runner) => 1 };', 'runner'],
  ['push @{$nrconf{blacklist_rc}}, qr(^data);', 'datafs,keys'],
  [`$nrconf{blacklist} = [quotemeta('${process.execPath}')];`, 'runner'],
  ['$nrconf{defno} = 1; $nrconf{override_rc}{runner} = 1;', 'datafs,keys'],
  ['a syntax error {', 'datafs,keys,runner'],
])('with %s, these services keep running: %j', async (text, expected) => {
  const found = await verdicts(
    PROCESSES,
    { keys: 'RequiredBy=datafs.service' },
    { 'etc/needrestart/needrestart.conf': text },
  );
  expect(
    found
      .flatMap((line) => /^\w+(?=.* stays)/u.exec(line) ?? [])
      .sort()
      .join(),
  ).toBe(expected);
});
