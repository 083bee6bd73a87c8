/** What a program supplies to `createFleet`, and what each feature returns. */
import type { BootCallEnd } from '@pact-journal/boot-stream';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { NodeIssuer, NodeSubject } from '@pact-journal/journal-auth/internal/node-certificates';
import type { Security } from '@pact-journal/journal-auth/internal/tls';
import type { JournalFeature, JournalMember, LeaderClient } from '@pact-journal/journal/internal/member';
import type { GetRequest, HttpExchange } from '@pact-journal/rpc-server';
import type { DataFiles } from './data-files.ts';
import type { Timers } from './timers.ts';

export interface FleetSettings {
  readonly clusterId: string;
  readonly maxBootStreams: number;
  readonly maxSubscribers: number;
  /** How many nodes can wait for their changes at this member. */
  readonly maxWaits: number;
  /** Replaces the usual time for which such a wait stays open. A simulation saves the repeated requests with a long one. */
  readonly waitMs?: number | undefined;
}

/** Bytes are in base64, because a buffer would bring its whole pool to another thread. */
export interface SigningJob extends Omit<NodeSubject, 'publicKey'> {
  readonly issuer: NodeIssuer['pems'];
  readonly publicKey: string;
}

/** Does the cryptography for the certificates of nodes, which would delay the thread of Raft. */
export interface CertificateSigner {
  /** Checks a certificate request, and returns its public key. */
  keyIn(request: string): Promise<{ readonly key: string } | { readonly problem: string }>;
  /** Returns the certificate as PEM. */
  sign(job: SigningJob): Promise<string>;
}

/** docs/operations/runbooks.md explains each code. */
export interface FleetAlarm {
  readonly code:
    | 'drainedAfterChange'
    | 'earlierJournal'
    | 'foreignNodes'
    | 'noRoomForNodes'
    | 'undoUnconfirmed';
  /** What is wrong, and what to do. */
  readonly message: string;
  readonly since: Date;
}

export interface FleetHost extends JournalMember {
  readonly settings: FleetSettings;
  /** Measures waits on this member. `clock` has the time of the journal. */
  readonly timers: Timers;
  readonly dataFiles: DataFiles;
  /** Calls a method of another member. Rejects if that member does not answer in time. */
  readonly askMember: LeaderClient['ask'];
  /** Returns true on a leader that has lost contact with another member. */
  readonly hasSilentMembers: () => boolean;
  readonly security: JournalMember['security'] &
    Pick<Security, 'bind' | 'endRevoked' | 'isCurrent' | 'nameAuthorities'>;
  readonly signer: CertificateSigner;
  /** Returns the script with which a node without `pact-node` compares itself with its configuration. */
  readonly reportScript: () => Uint8Array;
  /** Counts a boot or a subscription that has ended. Must not throw. */
  readonly onBootCallEnd: (end: BootCallEnd) => void;
  /** Aborts when the member begins to stop. */
  readonly signal: AbortSignal;
}

/** A request below `/boot/`. A simulated node has no stream, so this leaves out the private parts of the class. */
export type NodeRequest = Omit<GetRequest<Caller>, 'delegate' | 'expire'> & HttpExchange;

/** Answers a request, or returns false if it is for another route. */
export type BootRoute = (request: NodeRequest) => boolean;

export interface FleetFeature extends JournalFeature {
  /** Runs before the routes of all features. Returns undefined to admit the request at once, or a promise that can reject. */
  readonly admit?: (request: NodeRequest) => Promise<void> | undefined;
  /** HEAD counts as GET. */
  readonly routes?: { readonly GET?: BootRoute; readonly POST?: BootRoute };
  readonly alarms?: () => readonly FleetAlarm[];
  /** Starts the work in the background. Call it before the ports open. */
  readonly start?: () => unknown;
}
