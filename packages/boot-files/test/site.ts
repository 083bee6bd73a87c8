/** A journal whose files have contents, for tests. */
import { createHash } from 'node:crypto';
import type { FileSpec, Scope } from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { aCommit, anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { expect } from 'vitest';
import { templatesOf } from '../src/templates/templates.ts';

export const LIQUID = { syntax: 'liquid', template: true } as const;

export class Site extends JournalFixture {
  store(content: string, isSecret = false): string {
    const data = Buffer.from(content).toString('base64');
    this.try({ type: 'StoreContent', author: anIdentity(), data, ...(isSecret && { secret: true }) });
    return `sha256:${createHash('sha256').update(content).digest('hex')}`;
  }

  declare(scope: Scope, path: string, content: string | null, spec: FileSpec = {}): void {
    this.append(
      aCommit(scope, { files: { [path]: { value: content === null ? null : this.store(content), spec } } }),
    );
  }

  change(change: object): void {
    const parsed = parseChange({ groups: [], moves: [], values: [], ...change }, 'change');
    expect(this.try({ type: 'CommitChange', author: anIdentity(), change: parsed }).result).toMatchObject({
      type: 'EntryAppended',
    });
  }

  /** Returns the text of a file on a node, or its problem. */
  text(Node: string, path = '/f'): string {
    const item = this.journal.effectiveItem({ Node }, 'files', path) ?? { value: null };
    const result = templatesOf(this.journal).file(Node, path, item);
    return 'content' in result ? Buffer.from(result.content).toString() : result.problem;
  }
}
