/** Plans the members, ports and directories of a local cluster. */
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { makeDirectory } from '@pact-journal/utilities/internal/system';
import { DEFAULT_PORTS, parseAddress, type Address } from '../config/index.ts';

export interface DevNode {
  readonly id: number;
  readonly learner: boolean;
  readonly grpc: Address;
  readonly raft: Address;
  readonly metrics: Address;
  readonly dataDir: string;
}

export interface DevPlan {
  /** Contains `cluster.json` with the plan, and a directory and a log file per member. */
  readonly dataDir: string;
  readonly nodes: readonly DevNode[];
}

/** The flags of the command. Missing ones come from the data directory, or else from the defaults. */
export interface DevRequest {
  readonly nodes?: number | undefined;
  readonly learners?: number | undefined;
  readonly basePort?: number | undefined;
  readonly dataDir?: string | undefined;
  /** A demo has its own default directory. */
  readonly demo?: boolean | undefined;
}

export const DEV_LIMITS = { nodesMax: 9, learnersMax: 9, portsPerNode: 10 } as const;

/** Reports an impossible request. The message is one line for the operator. */
export class DevPlanError extends Error {
  override readonly name = 'DevPlanError';
}

/**
 * Plans a cluster on 127.0.0.1. Member n has gRPC on base + 10(n - 1), Raft on the next port and metrics on the one
 * after. The default base is 9443. A single member without a base port has the default ports of a server: 9443, 9444
 * and 9091.
 *
 * Refuses other numbers of members for an existing data directory.
 */
export async function planCluster(request: DevRequest): Promise<DevPlan> {
  const known = request.dataDir === undefined ? undefined : await readShape(resolve(request.dataDir));
  const nodes = request.nodes ?? known?.nodes ?? 3;
  const learners = request.learners ?? known?.learners ?? 0;
  const shapeName = `${request.demo === true ? 'demo' : 'dev'}-${String(nodes)}${learners > 0 ? `-${String(learners)}` : ''}`;
  const dataDir = resolve(request.dataDir ?? join('.pact-journal', shapeName));
  const held = known ?? (await readShape(dataDir));
  if (held !== undefined && (held.nodes !== nodes || held.learners !== learners)) {
    throw new DevPlanError(
      `${dataDir} contains a cluster with ${describe(held)}, not with ${describe({ nodes, learners })}: omit --nodes and --learners, or use another --data-dir`,
    );
  }
  const basePort = request.basePort ?? held?.base_port;
  const count = nodes + learners;
  const first = basePort ?? DEFAULT_PORTS.grpc;
  const last = first + DEV_LIMITS.portsPerNode * (count - 1) + 2;
  if (last > 65_535)
    throw new DevPlanError(
      `--base-port ${String(first)}: ${String(count)} members need ports up to ${String(last)}: use at most ${String(first - (last - 65_535))}`,
    );
  const planned = Array.from({ length: count }, (_, index): DevNode => {
    const base = first + DEV_LIMITS.portsPerNode * index;
    const metrics = count === 1 && basePort === undefined ? DEFAULT_PORTS.metrics : base + 2;
    return {
      id: index + 1,
      learner: index >= nodes,
      grpc: local(base),
      raft: local(base + 1),
      metrics: local(metrics),
      dataDir: join(dataDir, `node-${String(index + 1)}`),
    };
  });
  await makeDirectory(dataDir);
  await writeShape(dataDir, { nodes, learners, ...(basePort === undefined ? {} : { base_port: basePort }) });
  return { dataDir, nodes: planned };
}

interface Shape {
  readonly nodes: number;
  readonly learners: number;
  readonly base_port?: number;
}

const shapeFile = (dataDir: string): string => join(dataDir, 'cluster.json');

async function readShape(dataDir: string): Promise<Shape | undefined> {
  const text = await readFile(shapeFile(dataDir), 'utf8').catch(() => undefined);
  if (text === undefined) return undefined;
  try {
    const parsed: unknown = JSON.parse(text);
    if (isShape(parsed)) return parsed;
  } catch {
    // The error below covers this case too.
  }
  throw new DevPlanError(
    `${shapeFile(dataDir)} is not the plan of a local cluster: delete ${dataDir}, or use another --data-dir`,
  );
}

async function writeShape(dataDir: string, shape: Shape): Promise<void> {
  await writeFile(shapeFile(dataDir), `${JSON.stringify(shape)}\n`).catch((error: unknown) => {
    const reason = error instanceof Error ? error.message.replace(/, open .*$/u, '') : String(error);
    throw new DevPlanError(`cannot write to ${dataDir} (${reason}): choose another folder with --data-dir`);
  });
}

function isShape(value: unknown): value is Shape {
  return (
    typeof value === 'object' &&
    value !== null &&
    'nodes' in value &&
    Number.isInteger(value.nodes) &&
    'learners' in value &&
    Number.isInteger(value.learners) &&
    (!('base_port' in value) || Number.isInteger(value.base_port))
  );
}

function describe(shape: Shape): string {
  const voters = `${String(shape.nodes)} node${shape.nodes === 1 ? '' : 's'}`;
  return shape.learners === 0
    ? voters
    : `${voters} and ${String(shape.learners)} learner${shape.learners === 1 ? '' : 's'}`;
}

function local(port: number): Address {
  const address = parseAddress(`127.0.0.1:${String(port)}`);
  if (address === undefined)
    throw new DevPlanError(`--base-port: ${String(port)} is not a port from 1 to 65535`);
  return address;
}
