/** The members of the cluster: their status, their changes, and what they keep outside the log. */
import { journal } from '@pact-journal/journal-proto';
import { byPath } from '@pact-journal/journal/internal/member';
import type { SharedTable, Hardware } from '@pact-journal/fleet/internal/server';
import type { Feature, ServerMember } from '../member.ts';
import { LeaderWatch } from '../raft/leader-watch.ts';
import { SilentMembers } from '../raft/silent-members.ts';
import type { Secrets } from '../secrets/secrets.ts';
import { clusterService, type ClusterParts } from './cluster-service.ts';
import { Handover } from './handover.ts';
import { holdingsMethods, type OwnHoldings } from './holdings.ts';

export function members(
  member: ServerMember,
  parts: ClusterParts & {
    readonly hardware: Hardware;
    readonly inventories: SharedTable;
    readonly secrets: Secrets;
  },
): Feature {
  const { group, keys } = member;
  const { hardware, inventories, secrets } = parts;
  const holdings: OwnHoldings = {
    keys: () =>
      keys.kept(
        member
          .journal()
          .secrets.keys()
          .map(({ key_id }) => key_id),
      ),
    addKey: (key) => keys.add(key),
    findKeys: async () => {
      // The background search logs why a key file cannot be read.
      await secrets.findKeys().catch(() => undefined);
      return secrets.missingKeys();
    },
    factsPage: (page) => hardware.table.pageAt(page),
    addFacts: (page) => hardware.receive(page),
    inventoryPages: () => inventories.lines(),
    check: () =>
      Promise.all([hardware.save(), inventories.save()]).then(() => member.history.guard.checkAll()),
  };
  const handover = new Handover(member.facts, holdings, member.leaderClient);
  const [leader, silent] = [new LeaderWatch(group.node, () => group.voters()), new SilentMembers()];
  return {
    methods: {
      ...byPath(journal.ClusterServiceDefinition, clusterService(member, parts, handover)),
      ...byPath(journal.MemberServiceDefinition, holdingsMethods(member, holdings)),
    },
    jobs: [{ start: () => group.persistAddresses() }],
    // A removed member has no leader by design, and its own alarm says what to do.
    alarms: () =>
      member.membership.state === 'removed'
        ? []
        : [...leader.alarms(Date.now()), ...silent.alarms(group.silentMembers(), Date.now())],
  };
}
