/** Who reads a secret file, what keeps it secret, and which passwords stay out of the journal. */
import { createHash } from 'node:crypto';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal, newEntryToWire, scopeToWire, toJson } from '@pact-journal/journal-proto';
import type { NewConfigEntry, Scope } from '@pact-journal/journal-state';
import { aCommit, anEntry, anOperation } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { ADMIN, aNode, aSite, DENIED, LAB, OPERATOR, VAULT, VIEWER, type Site } from './site.ts';

const { findMissingContents, getContents, getFile } = journal.FileServiceDefinition;
const { describeEffect } = journal.ChangeServiceDefinition;
const PATH = '/etc/app.conf';
const SECRET = 'quiet meadow\n';
const NEXT = 'river stones\n';
const hashOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`;

const append = (site: Site, entry: NewConfigEntry, caller: Caller = OPERATOR) =>
  site.call(caller, journal.ConfigServiceDefinition.appendEntry, { entry: newEntryToWire(entry) });
const declare = (site: Site, hash: string, scope: Scope = LAB, path = PATH) =>
  append(site, aCommit(scope, { files: { [path]: hash } }));

async function withSecret(scope: Scope = LAB) {
  const site = await aSite();
  const hash = await site.store(SECRET, { secret: true });
  const sequence = await site.commit(scope, { files: { [PATH]: hash } });
  const fileFor = (caller: Caller, more: Partial<journal.GetFileRequest> = {}) =>
    site.read(caller, getFile, { scope: scopeToWire({ Node: 'lab1' }), path: PATH, ...more });
  return { fileFor, hash, sequence, site };
}

describe('a secret file', () => {
  it('can be read only by administrators and by the nodes that have it', async () => {
    const { fileFor, sequence, site } = await withSecret();
    await site.commit({ Node: 'lab2' }, { files: { [PATH]: null } });
    const scope = scopeToWire(LAB);
    for (const caller of [ADMIN, aNode('lab1')]) expect(await fileFor(caller)).toContain(SECRET);
    expect(await fileFor(ADMIN, { asOf: sequence })).toContain(SECRET);
    for (const more of [{}, { scope }, { asOf: sequence }])
      expect(await fileFor(OPERATOR, more)).toBe(DENIED);
    expect(await fileFor(aNode('lab2'), { scope })).toBe(DENIED);
  });

  it('can be fetched by its hash only by an administrator who asks for secrets', async () => {
    const { hash, site } = await withSecret();
    const request = { hashes: [hash], withPublic: true, withSecrets: true };
    expect(await site.read(ADMIN, getContents, request)).toContain(SECRET);
    expect(await site.read(ADMIN, getContents, { ...request, withSecrets: false })).not.toContain(SECRET);
    expect(await site.read(OPERATOR, getContents, request)).toBe('');
  });

  it('looks like a missing content, so that a guess is not confirmed', async () => {
    const { hash, site } = await withSecret();
    const hashes = [hash, await site.store('public')];
    expect(await site.call(OPERATOR, findMissingContents, { hashes })).toMatchObject([{ hashes: [hash] }]);
  });

  it('cannot be declared by its hash in another virtual cluster', async () => {
    const { hash, site } = await withSecret(VAULT);
    await expect(declare(site, hash)).rejects.toThrow('secret');
  });

  it('is in no effect and in no search, even when a public content replaces it', async () => {
    const { sequence, site } = await withSecret();
    await declare(site, await site.store(NEXT, { notSecret: true }, OPERATOR));
    const { searchEntries } = journal.JournalQueryServiceDefinition;
    for (const caller of [ADMIN, VIEWER]) {
      for (const each of [sequence, sequence + 1]) {
        const effect = await site.read(caller, describeEffect, { sequence: each });
        expect(effect).toContain('the content is not shown');
        expect(effect).not.toContain('meadow');
      }
      expect(await site.read(caller, searchEntries, { text: 'meadow' })).toBe('');
    }
  });

  it('is not confirmed by the preview of a change with a guessed content', async () => {
    const { site } = await withSecret(VAULT);
    const preview = (text: string) =>
      site.read(OPERATOR, describeEffect, {
        entries: [toJson(aCommit(LAB, { files: { '/etc/guess': hashOf(text) } }))],
        contents: [{ hash: hashOf(text), content: Buffer.from(text), secret: false }],
      });
    const [right, wrong] = [await preview(SECRET), await preview(NEXT)];
    expect(wrong).toContain('river stone');
    expect(right.replaceAll('quiet meadow', '').replaceAll(hashOf(SECRET), '')).toBe(
      wrong.replaceAll('river stones', '').replaceAll(hashOf(NEXT), ''),
    );
  });

  it('is not quoted in the refusal of an operator who declares it as a template', async () => {
    const site = await aSite();
    const value = await site.store('{% meadow %}', { secret: true });
    const entry = aCommit(LAB, { files: { [PATH]: { value, spec: { template: true, syntax: 'liquid' } } } });
    await expect(append(site, entry, ADMIN)).rejects.toThrow('meadow');
    await expect(append(site, entry)).rejects.toThrow(/^(?!.*meadow).*secret/su);
  });
});

describe('the next content of a secret file', () => {
  it.each<[string, (site: Site) => Promise<unknown>]>([
    ['without a path', async (site) => declare(site, await site.store(NEXT, {}, OPERATOR))],
    ['for one node', async (site) => declare(site, await site.store(NEXT, {}, OPERATOR), { Node: 'lab1' })],
    [
      'in a change of several scopes',
      async (site) => {
        const { state_delta } = aCommit(LAB, { files: { [PATH]: await site.store(NEXT, {}, OPERATOR) } });
        const change = toJson({ values: [{ scope: LAB, state_delta }] });
        await site.call(OPERATOR, journal.ChangeServiceDefinition.submitChange, {
          subject: { $case: 'change', value: { author: undefined, change } },
        });
      },
    ],
    ['after its hash', (site) => declare(site, hashOf(NEXT)).then(() => site.store(NEXT, {}, OPERATOR))],
  ])('is secret if it arrives %s', async (_, send) => {
    const { fileFor, site } = await withSecret();
    await send(site);
    expect(await fileFor(ADMIN)).toContain(NEXT);
    expect(await fileFor(VIEWER)).toBe(DENIED);
  });

  it('is announced as secret before its upload, unless the file is in another scope', async () => {
    const { site } = await withSecret();
    const asked = ['vcluster/lab', 'vcluster/vault'].map((scope) => ({
      path: PATH,
      hash: hashOf(NEXT),
      scopes: [scope],
    }));
    const targets = journal.FileTargets.create({ asked: asked });
    expect(await site.call(ADMIN, findMissingContents, { targets })).toMatchObject([
      { verdicts: { each: [{ secret: true }, { secret: false }] } },
    ]);
  });

  it('is public only if its own author has stated that', async () => {
    const { fileFor, site } = await withSecret();
    const hash = await site.store(NEXT, { notSecret: true });
    await expect(declare(site, hash)).rejects.toThrow('already public');
    await declare(site, await site.store(NEXT, { notSecret: true }, OPERATOR));
    expect(await fileFor(VIEWER)).toContain(NEXT);
  });

  it('is refused if a public file has the same content', async () => {
    const { site } = await withSecret();
    const hash = await site.store(NEXT, {}, OPERATOR);
    await declare(site, hash, LAB, '/etc/motd');
    await expect(declare(site, hash)).rejects.toThrow('already public');
  });
});

it('a content that looks like a secret is stored only with a statement about that', async () => {
  const site = await aSite();
  const key = `-----BEGIN OPENSSH PRIVATE KEY-----\n${'b3BlbnNzaC1rZXktdjEAAAAA'.repeat(3)}\n`;
  await expect(site.store(key, { path: PATH })).rejects.toThrow('secret');
  expect(site.state.contentAccess(hashOf(key))).toBeUndefined();
  expect(site.state.contentAccess(await site.store(key, { path: PATH, secret: true }))).toBe('secret');
});

describe('a password', () => {
  const LINE = 'tool --password=hunter2';
  const MASKED = 'tool --password=***';

  it('in the record of a command is masked before it is stored', async () => {
    const site = await aSite();
    await site.run({ type: 'RecordOperation', operation: anOperation('a', { detail: LINE }) });
    const record = anEntry({ entry_type: 'ExecLog', scope: LAB, policy_ref: LINE, message: LINE });
    const sequence = await site.append(record);
    expect(site.state.entry(sequence)).toMatchObject({ policy_ref: MASKED, message: MASKED });
    expect(await site.read(ADMIN, journal.AuditServiceDefinition.listOperations)).toContain(MASKED);
  });

  it('in the options of a mount is refused', async () => {
    const spec = { fs_type: 'cifs', source: '//files/home', options: 'username=ada,password=hunter2' };
    const entry = aCommit(LAB, { mounts: { '/home': { value: '//files/home', spec } } });
    const { writer } = (await aSite()).member;
    await expect(writer.submit({ type: 'AppendEntry', entry }, undefined)).rejects.toThrow('password');
  });
});
