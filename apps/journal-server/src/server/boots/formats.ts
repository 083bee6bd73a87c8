/** The formats in which a node can get its configuration over HTTP. */
import {
  ARCHIVE_FORMATS,
  type ArchiveFormat,
  type ArchiveOptions,
  type BootFiles,
} from '@pact-journal/boot-files';
import { buildArchive } from '@pact-journal/boot-files/internal/plans';
import type { HttpExchange } from '@pact-journal/rpc-server';
import type { TaskPlan } from '@pact-journal/rpc-server/internal/network';
import { notFound } from '../services/context.ts';
import type { NodeView } from './node-view.ts';
import { archiveResponse, bundleResponse, withBody, type ArchiveResponse } from './responses.ts';

/** The node's templates are rendered already. */
interface FormatInput {
  readonly nodeId: string;
  readonly exchange: HttpExchange;
  readonly options: ArchiveOptions;
  readonly files: BootFiles;
  readonly view: NodeView;
  readonly isInEmergency: (nodeId: string) => boolean;
}

/** A response that is not built yet. */
export interface PlannedBoot {
  readonly plan?: TaskPlan;
  /** The export of boot-worker.ts that builds the same response from the plan. */
  readonly name?: string;
  readonly build: () => ArchiveResponse | Promise<ArchiveResponse>;
}

export type BootEncoder = (input: FormatInput) => PlannedBoot | Promise<PlannedBoot>;

const YAML = 'text/yaml; charset=utf-8';
const PLAIN = 'text/plain; charset=utf-8';

function archive(format: ArchiveFormat): BootEncoder {
  return async ({ nodeId, exchange, options, files, isInEmergency }) => {
    const more = { isInEmergency: isInEmergency(nodeId), ifNoneMatch: exchange.header('if-none-match') };
    const { shared, own } = await files.archivePlan(nodeId, format, options);
    const plan = { shared, own: { ...own, format, ...more } };
    return { plan, name: 'archiveResponse', build: () => archiveResponse(plan) };
  };
}

const bundle: BootEncoder = async ({ nodeId, exchange, options, view }) => {
  const plan = await view.bundle(nodeId, options, exchange);
  return { plan, name: 'bundleResponse', build: () => bundleResponse(plan) };
};

const userData: BootEncoder = async ({ nodeId, options, files }) => {
  const texts = files.cloudInitFiles(nodeId);
  const plan = await files.archivePlan(nodeId, 'tar.gz', options);
  return {
    plan,
    build: async () => withBody({}, YAML, texts.userData(await buildArchive(plan).read('tar.gz'))),
  };
};

const text = (type: string, body: string): PlannedBoot => ({
  build: () => withBody({}, type, [Buffer.from(body)]),
});

const networkConfig: BootEncoder = ({ nodeId, files }) => {
  const body = files.cloudInitFiles(nodeId).networkConfig;
  if (body === undefined) throw notFound(`node ${JSON.stringify(nodeId)} has no interface with an ip`);
  return text(YAML, body);
};

const commandLine = ({ nodeId, options, files }: FormatInput): string => files.commandLine(nodeId, options);

/** By what follows `/boot/NODE` in the path. */
export const BOOT_FORMATS: ReadonlyMap<string, BootEncoder> = new Map<string, BootEncoder>([
  ...ARCHIVE_FORMATS.map((format) => [`.${format}`, archive(format)] as const),
  ['/meta-data', ({ nodeId, files }) => text(YAML, files.cloudInitFiles(nodeId).metaData)],
  ['/user-data', userData],
  ['/vendor-data', () => text(YAML, '#cloud-config\n{}\n')],
  ['/network-config', networkConfig],
  ['/cmdline', (input) => text(PLAIN, `${commandLine(input)}\n`)],
  ['/cmdline.ipxe', (input) => text(PLAIN, `#!ipxe\nset cmdline ${commandLine(input)}\n`)],
  ['/bundle', bundle],
]);
