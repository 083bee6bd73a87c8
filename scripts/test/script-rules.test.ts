import { expect, it } from 'vitest';
import { escapesTypeCheck, isPython, isShell, isWithin } from '../lib/script-rules.ts';

it.each([
  ['scripts/a.mjs', '', true],
  ['scripts/a.cjs', '', true],
  ['apps/a/bin/a.js', '', true],
  ['scripts/a.mts', '', true],
  ['scripts/a', '#!/usr/bin/env node\n', true],
  ['scripts/a.ts', '#!/usr/bin/env node\n', false],
  ['scripts/a.d.mts', '', false],
  ['package.json', '{}', false],
])('%s with %j escapes the type check: %s', (file, text, expected) => {
  expect(escapesTypeCheck(file, text)).toBe(expected);
});

it.each([
  ['.ci/a.sh', '', true],
  ['.ci/run', '#!/usr/bin/env bash\n', true],
  ['deploy/hook', '#!/bin/sh -e\n', true],
  ['docs/a.md', '# Title\n#!/bin/sh\n', false],
  ['scripts/a', '#!/usr/bin/env node\n', false],
])('%s with %j is a shell script: %s', (file, text, expected) => {
  expect(isShell(file, text)).toBe(expected);
});

it.each([
  ['scripts/a.py', '', true],
  ['deploy/hook', '#!/usr/bin/env python3\n', true],
  ['deploy/hook', '#!/bin/sh\npython3 a.py\n', false],
])('%s with %j is a Python script: %s', (file, text, expected) => {
  expect(isPython(file, text)).toBe(expected);
});

it.each([
  ['.', true],
  ['packages/raft-core', true],
  ['packages/raft-core/a.ts', true],
  ['packages/raft', false],
])('%s selects packages/raft-core/a.ts: %s', (path, expected) => {
  expect(isWithin([path], 'packages/raft-core/a.ts')).toBe(expected);
});
