import { rmSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import * as present from '../src/index.ts';
import type { Entry, SnapshotContent, StateMachine } from '../src/index.ts';
import { freeAddresses, LocalGroup } from './local-group.ts';

/** Stores the version under which it has applied each command. */
export class Versions implements StateMachine<number> {
  seen: number[] = [];
  readonly machineVersion: number;

  constructor(machineVersion = 0) {
    this.machineVersion = machineVersion;
  }

  apply(entries: readonly Entry[], version = 0): number[] {
    const results = entries.map(() => version);
    this.seen.push(...results);
    return results;
  }

  snapshot(): SnapshotContent {
    const records = this.seen.map((version) => Uint8Array.of(version));
    return { sections: [{ key: 'seen', sealed: false, records: () => records }], release: () => undefined };
  }

  async restore(sections: Parameters<StateMachine<number>['restore']>[0]): Promise<void> {
    this.seen = [];
    for await (const { records } of sections) for await (const record of records) this.seen.push(...record);
  }
}

/** Three members with real ports and directories. `start` replaces a member that runs. */
export async function ownGroup() {
  const [group, members] = [new LocalGroup(), await freeAddresses(3)];
  const running = new Map<number, { member: present.RaftMember<number>; stateMachine: Versions }>();
  onTestFinished(async () => {
    await Promise.all([...running.values()].map(({ member }) => member.stop()));
    await group.end();
  });
  const start = async (id: number, stateMachine: Versions, library = present, list = members) => {
    await running.get(id)?.member.stop();
    const member = await library.startRaft({
      ...{ id, members: list, stateMachine, directory: group.directoryOf(id) },
      onWarning: (text) => void group.warnings.push(text),
      nodeOptions: { tickIntervalMs: 30 },
    });
    running.set(id, { member, stateMachine });
    return member;
  };
  /** Starts a stopped member with an empty directory and a list of one. */
  const reinstallAlone = (id: number, stateMachine: Versions) => {
    rmSync(group.directoryOf(id), { recursive: true });
    return start(id, stateMachine, present, { [id]: members[id] ?? '' });
  };
  const states = () =>
    Promise.all(
      [...running.values()].map(({ member, stateMachine }) =>
        member.catchUp().then(() => stateMachine.seen.join('')),
      ),
    );
  return { start, reinstallAlone, states, warnings: () => group.warnings.join('\n') };
}
