import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PACT_NODE } from '../../system/node/image.ts';

/** The flags that the launcher gives to every command. */
const FLAGS = /^exec \S+ (.*) \$flags /mu.exec(readFileSync(PACT_NODE, 'utf8'))?.[1]?.split(' ') ?? [];

/** Prints false if V8 has accepted the bytecode, and undefined if it has got none. */
const SPY = `
  const vm = require('node:vm');
  vm.Script = class extends vm.Script { runInThisContext() { console.log(this.cachedDataRejected); return () => {}; } };
  require(process.argv[1]);`;

it('starts from its bytecode, and from its source if the bytecode is damaged', () => {
  const [start = '', bytecode = ''] = ['start.cjs', 'pact-node.bytecode'].map((name) =>
    join(PACT_NODE, '../..', name),
  );
  const isRejected = () => execFileSync(process.execPath, [...FLAGS, '-e', SPY, start]).toString();
  expect(FLAGS).toContain('--disable-sigusr1');
  expect(isRejected()).toContain('false');
  writeFileSync(bytecode, readFileSync(bytecode).fill(7, 5_000, 6_000));
  expect(isRejected()).toContain('undefined');
  expect(execFileSync(PACT_NODE, ['--help']).toString()).toContain('Usage: pact-node');
});
