import { threadId } from 'node:worker_threads';
import { serveThread } from '../src/internal/threads.ts';

const functions = {
  id: (): number => threadId,
  length: (buffer: ArrayBuffer): number => buffer.byteLength,
  fail(errcode: number): never {
    throw Object.assign(new Error('as asked'), { errcode, retry: () => undefined });
  },
  exit: (status: number): never => process.exit(status),
};

export type ExampleFunctions = typeof functions;

serveThread(functions);
