import { hash } from 'node:crypto';
import { JournalState, parseStateDelta, RULES_NEWEST } from '@pact-journal/journal-state';
import { aCommit, anEnvelope, anIdentity, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { checkContents } from '../../src/writes/content-check.ts';

test('the leader refuses a template with ignored words, except in a rollback', async () => {
  const journal = new JournalState();
  const check = async (text: string, entry_type: 'Commit' | 'Rollback' = 'Commit') => {
    const data = Buffer.from(text).toString('base64');
    journal.apply({
      ...anEnvelope({ type: 'StoreContent', author: anIdentity(), data }),
      rules: RULES_NEWEST,
    });
    const file = { action: 'Add', key: '/f', value: `sha256:${hash('sha256', text)}` };
    const state_delta = parseStateDelta({ files: [{ ...file, spec: { template: true, syntax: 'liquid' } }] });
    const entry = { ...aCommit(vcluster('ml')), entry_type, state_delta };
    return checkContents(() => journal, { type: 'AppendEntry', entry });
  };
  await expect(check('{% ansible %}')).resolves.toBeUndefined();
  const loop = '{% for n in nodes | reverse %}{% endfor %}';
  await expect(check(loop)).rejects.toThrow('would ignore "| reverse"');
  await expect(check(loop, 'Rollback')).resolves.toBeUndefined();
});
