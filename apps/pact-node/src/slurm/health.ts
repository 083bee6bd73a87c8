/** The hook `health`. What worked before a change must still work, and the result names everything else as not checked. */
import { uncheckedLine } from '@pact-journal/boot-files/internal/protocol';
import { attempt, SlurmError, type SlurmClient } from './client.ts';
import { isComputeNode, isRunning, ownNodes } from './machine.ts';
import { describeNodes, isDrainedForRollout, isInvalid, listNodes } from './nodes.ts';
import { readNotes, updateNotes } from './notes.ts';
import { drainedNodes, holderOf, outageWarnings } from './ownership.ts';
import { repeats, runProbe, type SlurmProbe } from './probes.ts';

/** Daemons that have just restarted need a moment. */
export const PATIENCE_SECONDS = 20;

type Finding = readonly [probe: SlurmProbe, failure: SlurmError | undefined];

const tryProbes = (
  slurm: SlurmClient,
  names: readonly SlurmProbe['name'][],
  nodes: readonly string[] = [],
): Promise<readonly Finding[]> =>
  Promise.all(
    names.map(async (name): Promise<Finding> => [
      { name, nodes },
      await attempt(runProbe(slurm, { name, nodes }).then(() => undefined)),
    ]),
  );

/** Probes the daemons of this machine, and notes the nodes that are in service. */
async function tryDaemons(slurm: SlurmClient): Promise<readonly Finding[]> {
  const own = (await ownNodes(slurm)).map(({ name }) => name);
  const isController = await isRunning(slurm, 'slurmctld');
  const inService = (await listNodes(slurm, isController ? undefined : own))
    .filter((node) => !isInvalid(node) && (node.reason === 'none' || isDrainedForRollout(node)))
    .map(({ name }) => name);
  updateNotes(slurm.host, { inService });
  const findings: Finding[] = isController ? [[{ name: 'accepted', nodes: inService }, undefined]] : [];
  if (!(await isRunning(slurm, 'slurmd')))
    return own.length === 0
      ? findings
      : [...findings, [{ name: 'slurmd', nodes: own }, new SlurmError('slurmd does not run')]];
  updateNotes(slurm.host, { wasDead: false });
  for (const name of own)
    findings.push(...(await tryProbes(slurm, ['node', 'switch', 'task', 'slurmd'], [name])));
  return findings;
}

/** Notes what works now. It succeeds even if Slurm does not respond, because the change can be the repair. */
export async function recordHealth(slurm: SlurmClient, when = 'before the change'): Promise<void> {
  // This stays if the hook times out.
  updateNotes(slurm.host, {
    working: [],
    inService: [],
    unchecked: [uncheckedLine('slurm', `it did not answer ${when}`)],
  });
  const [common, daemons] = await Promise.all([
    tryProbes(slurm, ['controller', 'users', 'submit']),
    attempt(tryDaemons(slurm)),
  ]);
  const own: readonly Finding[] =
    daemons instanceof SlurmError ? [[{ name: 'node', nodes: [] }, daemons]] : daemons;
  const findings = [...common, ...own];
  const skipped = new Set(findings.flatMap(([{ name }, failure]) => (failure ? name : [])));
  const cause = findings.map(([, failure]) => failure).find(Boolean);
  updateNotes(slurm.host, {
    working: findings.flatMap(([probe, failure]) => (failure ? [] : probe)),
    unchecked: cause ? [uncheckedLine(`slurm:${[...skipped].join()}`, `${when}: ${cause.message}`)] : [],
  });
}

/** There are no notes after a reboot, or if this change turns the support on. A node that cannot reach the controller could never resume. */
async function recordLate(slurm: SlurmClient): Promise<void> {
  await slurm.retry(PATIENCE_SECONDS, async () => {
    const recorded = drainedNodes(slurm.host);
    const drained = (await ownNodes(slurm)).filter((node) => holderOf(node, recorded) === 'rollout');
    if (drained.length === 0) return;
    for (const name of ['controller', 'node'] as const)
      await runProbe(slurm, { name, nodes: drained.map((node) => node.name) });
  });
  await recordHealth(slurm, 'after the change, without an earlier result');
}

/** Returns true if a person has set the probe's only node to FUTURE, so that Slurm's programs no longer find it. */
async function isHidden(slurm: SlurmClient, { nodes }: SlurmProbe): Promise<boolean> {
  const own = nodes.length === 1 ? await attempt(ownNodes(slurm)) : [];
  return (
    !(own instanceof SlurmError) &&
    own.some(({ name, flags }) => name === nodes[0] && flags.includes('FUTURE'))
  );
}

/** Returns the warnings, or throws if something no longer works. */
export async function checkHealth(slurm: SlurmClient): Promise<readonly string[]> {
  const { working } = readNotes(slurm.host);
  if (working === undefined) await recordLate(slurm);
  else
    await slurm.retry(PATIENCE_SECONDS, async () => {
      for (const probe of working) {
        const failure = await attempt(runProbe(slurm, probe));
        if (failure instanceof SlurmError && !(await isHidden(slurm, probe))) throw failure;
      }
    });
  const notes = readNotes(slurm.host);
  updateNotes(slurm.host, { working: notes.working?.filter(repeats) ?? [] });
  // If Slurm does not respond, the notes already have a warning.
  const nodes = await attempt(ownNodes(slurm));
  const outage =
    nodes instanceof SlurmError ? [] : await outageWarnings(slurm, nodes, drainedNodes(slurm.host));
  return [...outage, ...(notes.unchecked ?? [])];
}

/** The node has passed. An outage of the controller, or the broken hardware of another node, must not fail it now. */
export async function watchHealth(slurm: SlurmClient): Promise<readonly string[]> {
  const { inService = [], unchecked = [] } = readNotes(slurm.host);
  if (await isComputeNode(slurm))
    await slurm.retry(PATIENCE_SECONDS, async () => {
      const nodes = await attempt(listNodes(slurm, inService));
      if (!(nodes instanceof SlurmError) && nodes.some(isInvalid))
        throw new SlurmError(`the Slurm controller rejects ${describeNodes(nodes.filter(isInvalid))}`);
    });
  return unchecked;
}
