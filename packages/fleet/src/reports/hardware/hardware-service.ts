/** HardwareService: the facts of compute nodes, and the machines that are no nodes yet. */
import { journal } from '@pact-journal/journal-proto';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import {
  byPath,
  invalid,
  readableBy,
  withLimits,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { UnknownMachines } from '../../enrollment/unknown-machines.ts';
import type { FleetFeature, FleetHost } from '../../host.ts';
import { otherMembers } from '../../requests/other-members.ts';
import { NODES_PER_PAGE } from './fact-table.ts';
import { Hardware } from './hardware.ts';

const methods = withLimits(journal.HardwareServiceDefinition, { shareFacts: { size: 'large' } });

export function hardwareFeature(
  member: FleetHost,
  unknown: UnknownMachines,
): FleetFeature & { readonly hardware: Hardware } {
  const hardware = new Hardware(member);
  return {
    hardware,
    methods: byPath(methods, hardwareService(member, hardware, unknown)),
    start: () => hardware.start(member.signal),
    stop: () => hardware.save(),
  };
}

function hardwareService(
  context: FleetHost,
  hardware: Hardware,
  unknown: UnknownMachines,
): ServiceMethods<typeof methods> {
  const { rpc, journal: state } = context;
  const { table } = hardware;
  return {
    listFacts: rpc.stream(methods.listFacts, function* (_, caller) {
      const isReadable = readableBy(caller, context);
      for (let at = 0; at < table.nodes.length; at += NODES_PER_PAGE) {
        const alike = new Map<string, string[]>();
        for (const Node of table.nodes.slice(at, at + NODES_PER_PAGE)) {
          const isGone =
            state().nodeState(Node) === undefined || state().registry.get(Node)?.state === 'Revoked';
          if (isGone || isReadable?.({ scope: { Node } }) === false) continue;
          const text = table.get(Node)?.text ?? '';
          if (alike.get(text)?.push(Node) === undefined) alike.set(text, [Node]);
        }
        yield { groups: Array.from(alike, ([facts, nodeIds]) => ({ facts, nodeIds })) };
      }
    }),
    shareFacts: rpc.unary(methods.shareFacts, ({ page }) => {
      try {
        hardware.receive(page);
      } catch (error) {
        throw invalid(`page: ${reasonOf(error)}`);
      }
      return {};
    }),
    listUnknownMachines: rpc.unary(methods.listUnknownMachines, async ({ onlyThisMember }) => {
      const others = onlyThisMember ? [] : otherMembers(context);
      const answers = await Promise.all(
        others.map((ask) => ask(methods.listUnknownMachines, { onlyThisMember: true })),
      );
      return { machines: unknown.list(answers.flatMap((answer) => answer?.machines ?? [])) };
    }),
  };
}
