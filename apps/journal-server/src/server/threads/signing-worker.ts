/** The thread that checks requests for certificates, and signs them. Bytes are in base64, because a buffer would bring its whole pool. */
import {
  issueNodeCertificate,
  openIssuer,
  requestedKey,
  type NodeIssuer,
  type NodeSubject,
} from '@pact-journal/journal-auth/internal/node-certificates';
import { serveThread } from '@pact-journal/utilities/internal/threads';
import { lowerThreadPriority } from './side-thread.ts';

interface SigningJob extends Omit<NodeSubject, 'publicKey'> {
  readonly issuer: NodeIssuer['pems'];
  readonly publicKey: string;
}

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
