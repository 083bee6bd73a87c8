import { journal } from '@pact-journal/journal-proto';
import type { Calls } from './calls.ts';
import type { CallOptions } from './options.ts';

const fleet = journal.FleetServiceDefinition;
const hardware = journal.HardwareServiceDefinition;

/** The calls about the conditions of compute nodes. */
export class FleetCalls {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Returns one page after the other. */
  async *conditions(
    request: journal.ListConditionsRequest,
    options: CallOptions = {},
  ): AsyncGenerator<journal.ListConditionsResponse, void> {
    const call = { ...options, doing: 'asking how the nodes are', repeat: 'read' } as const;
    let after: string | undefined;
    do {
      const page = await this.#calls.unary(
        fleet.listConditions,
        { ...request, after },
        call,
        (answer) => answer,
      );
      yield page;
      after = page.next;
    } while (after !== undefined);
  }

  /** @internal */
  facts(): AsyncIterable<journal.NodesWithFacts> {
    return this.#calls.list('listing hardware facts', hardware.listFacts, {}, {}, ({ groups }) => groups);
  }

  /** @internal */
  updates(request: journal.ListUpdatesRequest): AsyncIterable<journal.ListUpdatesResponse> {
    const { listUpdates } = journal.UpdateServiceDefinition;
    return this.#calls.list('listing package updates', listUpdates, request, {}, (response) => [response]);
  }

  /** @internal */
  async unknownMachines(): Promise<readonly journal.UnknownMachine[]> {
    const call = { doing: 'listing unknown machines', repeat: 'read' } as const;
    return await this.#calls.unary(
      hardware.listUnknownMachines,
      { onlyThisMember: false },
      call,
      ({ machines }) => machines,
    );
  }

  async explain(nodeId: string, options: CallOptions = {}): Promise<journal.ExplainNodeResponse> {
    const call = { ...options, doing: `asking how ${nodeId} is`, repeat: 'read' } as const;
    return await this.#calls.unary(fleet.explainNode, { nodeId }, call, (answer) => answer);
  }
}
