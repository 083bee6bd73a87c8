import type { JournalClient } from '@pact-journal/journal-client';
import { journal as wire } from '@pact-journal/journal-proto';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { CliContext } from '../src/context.ts';
import { waitForNodes } from '../src/site/wait.ts';

const { APPLIED, APPLYING, NOT_CONNECTED } = wire.NodeProgress;

test.each([
  ['goes silent', [APPLYING, NOT_CONNECTED, NOT_CONNECTED, APPLIED], 'applied on 1 of 1'],
  ['was never connected', [NOT_CONNECTED, NOT_CONNECTED, APPLIED], 'applied on 0 of 1'],
])('--wait for a node that %s, and returns after a minute', async (_what, states, result) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const progress = async () => {
    vi.advanceTimersByTime(30_000);
    return [{ progress: states.shift(), nodeIds: ['n1'] }];
  };
  const lines: string[] = [];
  const context = { globals: {}, out: { line: (line: string) => lines.push(line) } } as unknown as CliContext;
  const journal = { changes: { progress }, pinHistory: () => () => undefined } as unknown as JournalClient;
  await waitForNodes(context, journal, [{ sequence: 1 }], { wait: true }).catch(() => undefined);
  expect(lines[0]).toBe(result);
});

test.each([
  [{ wait: true }, 'applied on 0 of 1'],
  [{ waitTimeout: 600 }, 'applied on 1 of 1'],
])('%j for a node that has been off for long, and then returns', async (flags, result) => {
  const states = [{ progress: NOT_CONNECTED, isOff: true }, { progress: APPLIED }];
  const progress = async () => [{ ...states.shift(), nodeIds: ['n1'] }];
  const lines: string[] = [];
  const context = { globals: {}, out: { line: (line: string) => lines.push(line) } } as unknown as CliContext;
  const journal = { changes: { progress }, pinHistory: () => () => undefined } as unknown as JournalClient;
  await waitForNodes(context, journal, [{ sequence: 1 }], flags).catch(() => undefined);
  expect(lines[0]).toBe(result);
});
