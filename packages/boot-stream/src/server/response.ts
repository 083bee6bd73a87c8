import type { ResponseStream } from '@pact-journal/rpc-server';

/** The part of a response that boots and subscriptions use. */
export type BootResponse = Pick<
  ResponseStream,
  'share' | 'closed' | 'onceClosed' | 'onDrain' | 'sendHeaders' | 'write' | 'end' | 'abort'
> &
  Partial<Pick<ResponseStream, 'delegate'>>;
