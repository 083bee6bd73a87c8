/** The readers of what people write: host lists, and the files of other systems. */
import { NewFiles } from '../../packages/site-config/src/internal/files.ts';
import { groupsIn, nodesNamed, parseHostList } from '../../packages/site-config/src/internal/host-list.ts';
import {
  Omissions,
  readHardwareList,
  siteOf,
  wantedBy,
} from '../../packages/site-config/src/internal/import.ts';
import { readSource } from '../../packages/site-config/src/internal/readers.ts';
import { planSite } from '../../packages/site-config/src/internal/plan.ts';
import { NOTHING_PRESENT } from '../../packages/site-config/src/plan/present.ts';
import { literalsOf, type Target } from './target.ts';

const errors = ['SiteConfigError'];
/** A short range can name 250,000 nodes. */
const slowMs = 15_000;
const IMPORTS = ['packages/site-config/test/imported-nodes.test.ts', 'tests/long/cli/import.test.ts'];

function importer(seeds: Target['seeds']): Target {
  return {
    errors,
    slowMs,
    seeds,
    read(input) {
      const [name, omitted] = ['file', new Omissions()];
      // The time is linear in the number of nodes, but large ranges would use up the run.
      const text = input.toString().replaceAll(/(?<=:)\d{3,6}(?=\]|:\d+\])/gu, '20');
      const source = readSource({ name, text }, omitted);
      const from = input.length % 2 === 0 ? undefined : source.nodes[0]?.groups;
      const options = {
        name,
        omitted,
        files: new NewFiles(),
        withGroups: true,
        force: false,
      };
      const site = siteOf(wantedBy(source, from, omitted), NOTHING_PRESENT, options);
      planSite(site, NOTHING_PRESENT, { prune: false });
    },
  };
}

export const TARGETS: Readonly<Record<string, Target>> = {
  'host-lists': {
    errors,
    slowMs,
    seeds: () => [
      '@a!n[1-2]',
      ...literalsOf(
        /^\S*[[!&^]\S*$/u,
        'packages/site-config/test/long/nodeset.test.ts',
        'packages/site-config/test/lists.test.ts',
      ),
    ],
    read(input) {
      for (const name of parseHostList('--node', input.toString()).slice(0, 3)) {
        groupsIn(name);
        nodesNamed('--node', name, () => ['n1', 'n2']);
      }
    },
  },
  csv: {
    errors,
    seeds: () => [
      'Name;MAC address;Serial\nn1;0200.0000.0001;"S 1"\n',
      ...literalsOf(/02[:-]00|\bmac\b/iu, 'packages/site-config/test/lists.test.ts'),
    ],
    read: (input) =>
      readHardwareList({ name: 'file', text: input.toString() }, { out: { warn: () => undefined } }),
  },
  warewulf: importer(() => [
    ...literalsOf(/^node(?:profile)?s:/mu, ...IMPORTS),
    ...literalsOf(/^\w+: \{.*\}$/u, ...IMPORTS).map(
      (devices) =>
        `nodes:\n  n1: {network devices: {${devices.replaceAll(/\$\{IP\}/gu, 'ipaddr: 10.0.0.1, netmask: 255.0.0.0')}}}`,
    ),
  ]),
  ansible: importer(() =>
    literalsOf(
      /^\[.*\]$|hosts|children/mu,
      'packages/site-config/test/long/ansible-inventory.test.ts',
      ...IMPORTS,
    ),
  ),
  xcat: importer(() => literalsOf(/objtype|Object name/u, ...IMPORTS)),
};
