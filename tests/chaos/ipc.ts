/** The calls of a `Client`, through the IPC channel of a member's process. */
import type { ChildProcess } from 'node:child_process';
import type { Client } from './target.ts';

export type Calls = Omit<Client, 'close'>;

interface Question {
  readonly serial: number;
  readonly call: keyof Calls;
  readonly args: readonly unknown[];
}

interface Reply {
  readonly serial: number;
  readonly result?: unknown;
  readonly error?: string;
}

type Ask = <Result>(call: keyof Calls, ...args: readonly unknown[]) => Promise<Result>;

/** Returns the calls that every target has, and a way to make the others. */
export function callThroughIpc(child: ChildProcess): { readonly ask: Ask; readonly client: Client } {
  const waiting = new Map<number, (reply: Reply) => void>();
  let serials = 0;
  const settle = (reply: Reply): void => {
    waiting.get(reply.serial)?.(reply);
    waiting.delete(reply.serial);
  };
  child.on('message', settle);
  const ask = <Result>(call: keyof Calls, ...args: readonly unknown[]): Promise<Result> =>
    new Promise((resolve, reject) => {
      const serial = serials++;
      waiting.set(serial, ({ result, error }) =>
        error === undefined ? resolve(result as Result) : reject(new Error(error)),
      );
      child.send({ serial, call, args } satisfies Question, (error) => {
        if (error !== null) settle({ serial, error: error.message });
      });
    });
  const client: Client = {
    read: (...args) => ask('read', ...args),
    write: (...args) => ask('write', ...args),
    view: () => ask('view'),
    remove: (id) => ask('remove', id),
    promote: (id) => ask('promote', id),
    close: () => {
      for (const serial of waiting.keys()) settle({ serial, error: 'the process has ended' });
    },
  };
  return { ask, client };
}

/** Answers the calls of the parent process, and ends with it. */
export function answerCalls(ready: Promise<Calls>): void {
  const answer = async ({ serial, call, args }: Question): Promise<Reply> => {
    const calls = await ready;
    try {
      const method = Reflect.get(calls, call) as (...args: readonly unknown[]) => Promise<unknown>;
      return { serial, result: await method(...args) };
    } catch (error) {
      return { serial, error: String(error) };
    }
  };
  process.on('message', (question: Question) => void answer(question).then((reply) => process.send?.(reply)));
  process.on('disconnect', () => process.exit(1));
}
