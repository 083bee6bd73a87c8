/** Writes data directories in the layout of the Rust journal. The same calls always write the same files. */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

type Json = Readonly<Record<string, unknown>>;

/** What the Rust journal shows about an entry. */
export interface ShownEntry {
  readonly sequence: number;
  readonly timestamp: string;
  readonly principal: string;
  readonly policy_ref: string;
}

const NO_CHANGES = {
  ...{ mounts: [], files: [], network: [], services: [], kernel: [], packages: [], gpu: [] },
};

export const person = (name: string): Json => ({
  principal: `${name}@example.org`,
  principal_type: 'Human',
  role: 'pact-platform-admin',
});

/** An item of a delta, as the Rust journal stores it. */
export const item = (
  key: string,
  value: string | null,
  action = 'Modify',
  previous: string | null = null,
): Json => ({
  action,
  key,
  value,
  previous,
});

export class RustDirectory {
  readonly path: string;
  /** All accepted entries. */
  readonly entries: (Json & { readonly sequence: number; readonly timestamp: string })[] = [];
  readonly #policies: Record<string, unknown> = {};
  readonly #assignments: Record<string, unknown> = {};
  readonly #approvals: Record<string, unknown> = {};
  readonly #enrollments: Record<string, { readonly hardware_identity: { readonly mac_address: string } }> =
    {};
  readonly #operations: unknown[] = [];
  /** The index of the newest log entry. */
  index = -1;

  constructor(path: string) {
    this.path = path;
    for (const folder of ['raft/wal', 'snapshots']) mkdirSync(join(path, folder), { recursive: true });
    this.#write('raft/vote.json', { leader_id: { term: 3, node_id: 1 }, committed: true });
    this.#log({ Membership: { configs: [[1]], nodes: { 1: { addr: 'mgmt-1:9443' } } } });
    this.#log('Blank');
  }

  file(index: number): string {
    return join(this.path, 'raft', 'wal', `${String(index)}.json`);
  }

  /** Appends an entry, a minute after the one before it. */
  append(fields: Json): number {
    const minutes = this.entries.length;
    const time = new Date(Date.UTC(2026, 0, 5, 8, minutes)).toISOString().replace('000Z', '123456789Z');
    const entry = {
      sequence: 0,
      timestamp: time,
      entry_type: 'Commit',
      scope: { VCluster: 'ml' },
      author: person('alice'),
      parent: null,
      state_delta: null,
      policy_ref: `change ${String(minutes)}`,
      ttl_seconds: null,
      emergency_reason: null,
      ...fields,
    };
    this.#log({ Normal: { AppendEntry: entry } });
    return this.entries.push({ ...entry, sequence: this.entries.length }) - 1;
  }

  commit(scope: unknown, changes: Json, fields: Json = {}): number {
    return this.append({ scope, state_delta: { ...NO_CHANGES, ...changes }, ...fields });
  }

  assign(node_id: string, vcluster_id: string): void {
    this.#assignments[node_id] = vcluster_id;
    this.#log({ Normal: { AssignNode: { node_id, vcluster_id } } });
  }

  setPolicy(vcluster_id: string, fields: Json): void {
    const policy = { vcluster_id, drift_sensitivity: 2, base_commit_window_seconds: 900, ...fields };
    this.#policies[vcluster_id] = policy;
    this.#log({ Normal: { SetPolicy: { vcluster_id, policy } } });
  }

  record(operation: Json): void {
    this.#operations.push(operation);
    this.#log({ Normal: { RecordOperation: operation } });
  }

  ask(approval: Json & { readonly approval_id: string }): void {
    this.#approvals[approval.approval_id] = approval;
    this.#log({ Normal: { CreateApproval: approval } });
  }

  /** Registers a node. The journal refuses a known node and known hardware. */
  register(node_id: string, mac_address: string, accepted = true): void {
    const enrollment = {
      ...{ node_id, domain_id: 'site', state: 'Registered', vcluster_id: null, active_sessions: 0 },
      hardware_identity: { mac_address, bmc_serial: null, extra: {} },
      ...{ cert_serial: null, cert_expires_at: null, last_seen: null },
      enrolled_at: '2026-01-04T08:00:00.123456789Z',
      enrolled_by: person('bob'),
    };
    if (accepted) this.#enrollments[node_id] = enrollment;
    this.send({ RegisterNode: { enrollment } });
  }

  /** Appends a command that does not change the next snapshot. */
  send(command: Json): void {
    this.#log({ Normal: command });
  }

  /** Writes a snapshot of the present state, and deletes the log before it except for the last `keep` entries. */
  snapshot(keep = 0): string {
    const name = `snap-3-${String(this.index)}.json`;
    const state = {
      entries: Object.fromEntries(this.entries.map((entry) => [entry.sequence, entry])),
      next_sequence: this.entries.length,
      node_states: {},
      policies: this.#policies,
      overlays: { ml: { vcluster_id: 'ml', version: 1, data: [40, 181, 47, 253], checksum: '0' } },
      audit_log: this.#operations,
      node_assignments: this.#assignments,
      pending_approvals: this.#approvals,
      enrollments: this.#enrollments,
      hw_index: Object.fromEntries(
        Object.entries(this.#enrollments).map(([node, { hardware_identity }]) => [
          `mac:${hardware_identity.mac_address.toLowerCase()}`,
          node,
        ]),
      ),
      revoked_serials: [],
    };
    const meta = { last_log_id: this.#id(this.index), last_membership: {}, snapshot_id: 'snap-1' };
    writeFileSync(join(this.path, 'snapshots', name), JSON.stringify({ meta, state }, undefined, 2));
    writeFileSync(join(this.path, 'snapshots', 'current'), name);
    const purged = this.index - keep;
    for (const file of readdirSync(join(this.path, 'raft/wal')))
      if (parseInt(file, 10) <= purged) rmSync(join(this.path, 'raft/wal', file));
    this.#write('raft/wal/purged.json', this.#id(purged));
    return join(this.path, 'snapshots', name);
  }

  /** Stores that the entries up to `index` are committed. */
  saveCommitted(index = this.index): void {
    this.#write('raft/committed.json', this.#id(index));
  }

  #log(payload: unknown): void {
    this.index += 1;
    this.#write(`raft/wal/${String(this.index)}.json`, { log_id: this.#id(this.index), payload });
  }

  #id(index: number): Json {
    return { leader_id: { term: 3, node_id: 1 }, index };
  }

  #write(name: string, json: unknown): void {
    writeFileSync(join(this.path, name), JSON.stringify(json));
  }
}

/** Writes a journal with every kind of record and `count` changes of 20 nodes in 2 virtual clusters. */
export function writeSite(path: string, count = 200): RustDirectory {
  const site = new RustDirectory(path);
  for (let node = 1; node <= 20; node += 1) site.assign(`n${String(node)}`, node % 4 === 0 ? 'web' : 'ml');
  const mount = item('/scratch', 'nfs4:nas01:/export (rw,hard)', 'Add');
  site.commit(
    { VCluster: 'ml' },
    { mounts: [mount], files: [item('/etc/motd', 'sha256:ab', 'Add', 'root:root')] },
  );
  for (let at = 1; at < count; at += 1) {
    const scope =
      at % 5 === 0 ? { Node: `n${String((at % 20) + 1)}` } : { VCluster: at % 3 === 0 ? 'web' : 'ml' };
    const author = person(at % 2 === 0 ? 'alice' : 'bob');
    site.commit(scope, { kernel: [item(`vm.setting${String(at % 7)}`, String(at))] }, { author });
    // The Rust journal refuses this entry, so it takes no sequence.
    if (at % 50 === 0) site.send({ AppendEntry: { ...site.entries[0], author: { ...author, role: '' } } });
  }
  site.setPolicy('ml', { policy_id: 'ml-3', emergency_window_seconds: 7200, exec_whitelist: ['uptime'] });
  site.record({
    ...{ operation_id: 'op-1', timestamp: '2026-01-06T08:00:00.5Z', actor: person('bob') },
    ...{ operation_type: 'Exec', scope: { Node: 'n1' }, detail: 'uptime' },
  });
  site.ask({
    ...{ approval_id: 'a-1', original_request: 'commit', action: 'commit', scope: { VCluster: 'ml' } },
    ...{ requester: person('bob'), approver: null, status: 'Pending' },
    ...{ created_at: '2026-01-06T09:00:00Z', expires_at: '2099-01-07T09:00:00Z' },
  });
  site.saveCommitted();
  return site;
}
