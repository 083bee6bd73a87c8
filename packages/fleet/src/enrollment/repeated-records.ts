/**
 * A record of a certificate can reach the leader twice: from two members, or after a lost response. The state machine
 * recognizes a repeat only while the certificate is valid, so the leader looks for the others in the audit log.
 */
import type { NodeRegistry } from '@pact-journal/journal-state';
import type { IssuedCertificate } from '@pact-journal/journal-state/internal/names';
import type { JournalWriter } from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';
import { Slices } from '../timers.ts';

/** Twice the records that one member can hold. */
const SEARCHED_OPERATIONS_MAX = 400_000;

/** Returns a writer that leaves out the certificates that the audit log already has. */
export function withoutRepeatedRecords(options: FleetHost): Pick<JournalWriter, 'submit'> {
  const { catchUp, journal, leads, writer } = options;
  let previous: Promise<unknown> = Promise.resolve();
  return {
    submit: (command, ...whose) => {
      if (command.type !== 'RecordCertificates' || !leads()) return writer.submit(command, ...whose);
      // The search must see all earlier records, also those of the previous leader.
      const receipt = previous.then(catchUp).then(async () => {
        const logged = await loggedSerials(options, nodesOutOfOrder(journal().registry, command.issued));
        const issued = command.issued.filter(
          (each) => !logged.has(each.certificate.serial) && !isOvertaken(journal().registry, each),
        );
        return writer.submit({ ...command, issued }, ...whose);
      });
      previous = Promise.allSettled([receipt]);
      return receipt;
    },
  };
}

/** Returns true if the node has repeated this renewal at another member. The late record would end the certificate that it uses. */
function isOvertaken(
  registry: NodeRegistry,
  { certificate, kind, node_id, replaces }: IssuedCertificate,
): boolean {
  const present = registry.get(node_id)?.certificates[0];
  return (
    kind === 'Renewal' &&
    present?.key_hash === certificate.key_hash &&
    present.serial !== replaces &&
    present.expires_at > certificate.expires_at
  );
}

/** Returns the nodes with a record that is neither the present certificate nor its successor. Usually there are none. */
function nodesOutOfOrder(registry: NodeRegistry, issued: readonly IssuedCertificate[]): readonly string[] {
  const isInOrder = ({ certificate, node_id, replaces }: IssuedCertificate, at: number): boolean => {
    const own = issued.slice(0, at + 1).filter((each) => each.node_id === node_id);
    const before = registry.after(node_id, own.slice(0, -1))?.certificates[0]?.serial;
    const after = registry.after(node_id, own)?.certificates[0]?.serial;
    return after === certificate.serial && (before === replaces || before === after);
  };
  return issued.filter((each, at) => !isInOrder(each, at)).map(({ node_id }) => node_id);
}

async function loggedSerials(host: FleetHost, nodes: readonly string[]): Promise<ReadonlySet<string>> {
  const serials = new Set<string>();
  if (nodes.length === 0) return serials;
  const journal = host.journal();
  const scopes = nodes.map((Node) => ({ Node }));
  const from = Math.max(0, journal.operationCount - SEARCHED_OPERATIONS_MAX);
  const slices = new Slices(host.timers);
  for (const operation of journal.search.operationSteps({ scopes, from })) {
    if (slices.isUsedUp) await slices.next();
    if (operation?.operation_type !== 'Enrollment') continue;
    const [, serial] = /^(?:enrolled|renewed), certificate (\w+)/u.exec(operation.detail) ?? [];
    if (serial !== undefined) serials.add(serial);
  }
  return serials;
}
