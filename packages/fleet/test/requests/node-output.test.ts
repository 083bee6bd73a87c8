/** The output of a program on a node can quote a secret, so each role reads a different part of it. */
import { createHash } from 'node:crypto';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { aUser } from '../../src/internal/testing.ts';
import { explain, list, poll, problems } from '../contacts/nodes.ts';
import { ADMIN, aSite } from '../site.ts';

const OPERATOR = aUser('ops@example.org', 'pact-ops-lab');
const SUMMARY = 'files /etc/a: failed: the check has ended with status 1';
const TEXT = `${SUMMARY}: bad line password=hunter2`;
const POSTPONED = 'network ib0: needs reboot';

test.each([
  ['an administrator reads all output', ADMIN, 'n1', TEXT, TEXT],
  [
    'an operator reads no output of a node with secrets',
    OPERATOR,
    'n1',
    TEXT,
    `${SUMMARY} (only administrators see the output, because the node has secrets)`,
  ],
  [
    'an operator reads no passwords of other nodes',
    OPERATOR,
    'n2',
    TEXT,
    `${SUMMARY}: bad line password=***`,
  ],
  ['an operator reads a text without output as it is', OPERATOR, 'n1', POSTPONED, POSTPONED],
  [
    'an operator reads no passwords in a postponed change',
    OPERATOR,
    'n2',
    'password=hunter2 : needs reboot',
    'password=*** : needs reboot',
  ],
])('%s', async (_, user, Node, text, reason) => {
  const site = await aSite({ nodes: ['n1', 'n2'] });
  await site.commit({ type: 'StoreContent', author: anIdentity(), data: btoa('key'), secret: true });
  const hash = `sha256:${createHash('sha256').update('key').digest('hex')}`;
  await site.commit({ type: 'AppendEntry', entry: aCommit({ Node }, { files: { '/etc/key': hash } }) });
  await site.pass(1);
  poll(site, problems(text));
  expect((await explain(site, 'n1', user)).reason).toBe(reason);
  expect((await list(site, { nodeIds: ['n1'] }, user)).nodes).toMatchObject([{ reason }]);
});
