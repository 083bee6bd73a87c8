/** The thread that checks requests for certificates, and signs them. Bytes are in base64. */
import type { SigningJob } from '@pact-journal/fleet/internal/server';
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
  type NodeIssuer,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { serveThread } from '@pact-journal/utilities/internal/threads';
import { lowerThreadPriority } from './side-thread.ts';

// Node creates several errors while it reads a key. One frame still locates a bug.
Error.stackTraceLimit = 1;

let issuer: NodeIssuer | undefined;

const signing = {
  keyIn(request: string): { readonly key: string } | { readonly problem: string } {
    try {
      return { key: requestedKey(Buffer.from(request, 'base64')).toString('base64') };
    } catch (error) {
      return { problem: (error as Error).message };
    }
  },
  sign(job: SigningJob): string {
    if (issuer?.cert !== job.issuer.cert) issuer = openIssuer(job.issuer);
    return issueNodeCertificate(issuer, { ...job, publicKey: Buffer.from(job.publicKey, 'base64') });
  },
};

export type SigningFunctions = typeof signing;

lowerThreadPriority();
serveThread(signing);
