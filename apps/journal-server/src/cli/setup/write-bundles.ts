/** `certs bundle`: writes everything that the members and the first administrators of a cluster need. */
import { isIP } from 'node:net';
import { join } from 'node:path';
import {
  ADMIN_ROLE,
  CertsFolder,
  fillFolder,
  issueUser,
  userAuthority,
} from '@pact-journal/journal-auth/internal/certs';
import { CliError } from '@pact-journal/journal-cli/internal/commands';
import { replaceFile } from '@pact-journal/utilities/internal/system';
import { isWildcard } from '@pact-journal/rpc-server/internal/network';
import { settingRows } from '../../config/index.ts';
import { addressOf, configOf, encodeBundle, filesOf, type PlannedMember } from './bundle.ts';

export interface BundlePlan {
  readonly folder: string;
  /** The default is the cluster of the folder, or the default of `cluster.id`. */
  readonly clusterId: string | undefined;
  /** `HOST` or `ID=HOST`. */
  readonly members: readonly string[];
  readonly join: readonly string[];
  /** More names for the certificates of the members. */
  readonly hosts: readonly string[];
  readonly admins: readonly string[];
  readonly nodes: readonly string[];
  readonly days: number;
}

export interface WrittenBundles {
  readonly cluster_id: string;
  readonly folder: string;
  /** Paths in the folder. */
  readonly written: readonly string[];
  readonly kept: readonly string[];
  readonly members: readonly (PlannedMember & { readonly endpoint: string; readonly bundle: string })[];
}

/** Keeps existing keys and authorities, and writes the bundles again. Checks the plan before it writes anything. */
export async function writeBundles(plan: BundlePlan): Promise<WrittenBundles> {
  const folder = new CertsFolder(plan.folder);
  const members = membersOf(plan);
  for (const host of plan.join) checkHost('--join', host);
  for (const host of plan.hosts) checkHost('--host', host.replace(/^\*\./u, ''));
  const clusterId = await clusterOf(folder, plan.clusterId);
  const { days, nodes } = plan;
  const hosts = [...members.map(({ host }) => host), ...plan.hosts];
  await fillFolder(folder, {
    clusterId,
    members: members.map(({ id }) => id),
    hosts,
    nodes,
    days,
    addsHosts: true,
  });
  const authority = await userAuthority(folder, clusterId);
  for (const name of plan.admins)
    await issueUser(folder, authority, { clusterId, name, roles: [ADMIN_ROLE], days, keepsExisting: true });
  const bundleOf = ({ id }: PlannedMember): string => `member-${String(id)}.bundle`;
  for (const member of members) {
    const files: Record<string, string> = {};
    for (const name of filesOf(member.id)) files[name] = (await folder.read(name)) ?? '';
    const config = configOf(member, { clusterId, members, join: plan.join });
    await replaceFile(
      join(folder.path, bundleOf(member)),
      encodeBundle({ memberId: member.id, config, files }),
      0o600,
    );
  }
  return {
    cluster_id: clusterId,
    folder: folder.path,
    written: [...folder.written, ...members.map(bundleOf)],
    kept: folder.kept,
    members: members.map((each) => ({
      ...each,
      endpoint: addressOf(each.host, 'grpc'),
      bundle: bundleOf(each),
    })),
  };
}

/** Two clusters must not share authorities. */
async function clusterOf(folder: CertsFolder, wanted: string | undefined): Promise<string> {
  const present = await folder.clusterId();
  if (present !== undefined && wanted !== undefined && present !== wanted)
    throw new CliError(
      'usage',
      `--cluster-id: ${folder.path} belongs to the cluster ${JSON.stringify(present)}: use that name, or another --dir`,
    );
  const setting = settingRows.find(({ key }) => key === 'cluster.id')?.setting;
  const clusterId = wanted ?? present ?? String(setting?.fallback);
  const [issue] = setting?.type.schema.safeParse(clusterId).error?.issues ?? [];
  if (issue !== undefined) throw new CliError('usage', `--cluster-id: ${issue.message}`);
  return clusterId;
}

function membersOf(plan: Pick<BundlePlan, 'members' | 'join'>): readonly PlannedMember[] {
  const members = plan.members.map((text, at): PlannedMember => {
    const [, id, host = text] = /^([1-9]\d{0,8})=(.*)$/u.exec(text) ?? [];
    checkHost('member', host);
    if (id === undefined && plan.join.length > 0)
      throw new CliError('usage', `a member that joins needs an id that was never used: write ID=${host}`);
    return { id: id === undefined ? at + 1 : Number(id), host };
  });
  for (const field of ['id', 'host'] as const) {
    const values = members.map((member) => member[field]);
    const twice = values.find((value, at) => values.indexOf(value) !== at);
    if (twice !== undefined)
      throw new CliError('usage', `two members have the ${field} ${String(twice)}: give each its own`);
  }
  return members;
}

const HOST_NAME = /^(?![\d.]+$)[a-z\d][\w-]*(?:\.[a-z\d][\w-]*)*$/iu;

function checkHost(what: string, host: string): void {
  const isAddress = isIP(host) !== 0 && !host.includes('%') && !isWildcard(host);
  if (isAddress || HOST_NAME.test(host)) return;
  const right = 'the name or the IP address of a machine, without a port';
  throw new CliError('usage', `${what}: ${JSON.stringify(host)} is not ${right}`);
}
