/** A client that knows only the proto files, and follows `ListWrites`. It imports nothing from this project. */
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';

interface WireScope {
  nodeId?: string;
  vclusterId?: string;
  nodes?: { nodeIds: string[] };
}
interface Item {
  action: string;
  key?: string;
  path?: string;
  declaredValue?: string;
  contentHash?: string;
}

export interface Message {
  sequence?: number;
  entryType?: string;
  parent?: number;
  scope?: WireScope;
  group?: string;
  stateDelta?: Record<string, Item[]>;
}

const definitions = loadSync(['pact/journal.proto', 'pact/journal_changes.proto'], {
  includeDirs: [join(import.meta.dirname, '../../../../proto')],
  enums: String,
  longs: Number,
});

/** Returns all responses. A unary method has one. */
export async function call(endpoint: string, name: string, request: object): Promise<Message[]> {
  const [service, method = ''] = name.split('.');
  const found = (definitions[`pact.journal.${service}`] as ServiceDefinition)[method];
  if (found === undefined) throw new Error(`there is no ${name}`);
  const client = new Client(endpoint, credentials.createInsecure());
  const responses = client.makeServerStreamRequest(
    found.path,
    found.requestSerialize,
    found.responseDeserialize,
    request,
  );
  return (await responses.toArray().finally(() => client.close())) as Message[];
}

export class Follower {
  /** By scope, kind and key. Null means that the item must not exist. */
  readonly declared = new Map<string, string | null>();
  #next = 0;

  take({ group, scope = {}, stateDelta = {} }: Message): void {
    for (const name of scope.nodes?.nodeIds ?? [group ?? scope.nodeId ?? scope.vclusterId ?? 'global'])
      for (const [kind, items] of Object.entries(stateDelta))
        for (const { action, contentHash, declaredValue, key, path } of items) {
          const place = `${name} ${kind} ${key ?? path}`;
          if (action === 'DELTA_ACTION_UNSET') this.declared.delete(place);
          else
            this.declared.set(
              place,
              action === 'DELTA_ACTION_REMOVE' ? null : (declaredValue ?? contentHash ?? null),
            );
        }
  }

  async catchUp(endpoint: string): Promise<void> {
    for (const write of await call(endpoint, 'ChangeService.ListWrites', { fromSequence: this.#next })) {
      this.take(write);
      this.#next = (write.sequence ?? 0) + 1;
    }
  }
}
