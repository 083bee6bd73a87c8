/** Finds out which form the other side reads. */
import { status, type Client, type Metadata, type ServiceError } from '@grpc/grpc-js';
import { BinaryWriter } from '@bufbuild/protobuf/wire';

/** Metadata of a client that reads JSON. The clients of both earlier releases send nothing that tells them apart. */
export const READS_JSON_KEY = 'x-pact-reads-json';

/** The health service knows this name if the server reads entries as JSON. The first release has no files. */
const READS_JSON = 'pact.journal.FileService';

/** The health service knows this name if the server reads both forms. */
export const READS_BOTH_FORMS = 'pact.journal.NewEntry';

/** One side runs the first release, and cannot do what the other side requests. */
export class VersionsDifferError extends Error {
  override readonly name = 'VersionsDifferError';

  /** `who`: the side that runs the first release. `what`: completes "cannot". */
  constructor(who: string, what: string) {
    super(`the versions differ: ${who} runs the first release, which cannot ${what}: upgrade it`);
  }
}

/** A server, and the options of a call to it. `deadline` is in milliseconds since 1970. */
export interface Probe {
  readonly client: Client;
  readonly metadata: Metadata;
  readonly deadline: number;
}

/** Returns true if the server runs the first release. Rejects with the `ServiceError` if it does not answer. */
export async function runsOn(server: Probe): Promise<boolean> {
  return !(await knows(server, READS_JSON));
}

/** Returns false if the server runs the first or the second release. Rejects like {@link runsOn}. */
export function readsBothForms(server: Probe): Promise<boolean> {
  return knows(server, READS_BOTH_FORMS);
}

/** Both releases have the same version number, but their health services know different names. */
function knows({ client, metadata, deadline }: Probe, name: string): Promise<boolean> {
  const request = Buffer.from(new BinaryWriter().tag(1, 2).string(name).finish());
  const same = (bytes: Buffer): Buffer => bytes;
  return new Promise((resolve, reject) => {
    const answered = (error: ServiceError | null): void => {
      // Every release has the health service, so a server without it is none of them.
      if (error === null || error.code === status.UNIMPLEMENTED) resolve(true);
      else if (error.code === status.NOT_FOUND) resolve(false);
      else reject(error);
    };
    const path = '/grpc.health.v1.Health/Check';
    client.makeUnaryRequest(path, same, same, request, metadata.clone(), { deadline }, answered);
  });
}
