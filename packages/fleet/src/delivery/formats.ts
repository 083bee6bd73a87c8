/** The formats in which a node can get its configuration over HTTP. */
import {
  ARCHIVE_FORMATS,
  type ArchiveFormat,
  type ArchiveOptions,
  type BootFiles,
} from '@pact-journal/boot-files';
import type { HttpExchange } from '@pact-journal/rpc-server';
import type { TaskPlan } from '@pact-journal/rpc-server/internal/network';
import type { NodeView } from './node-view.ts';
import {
  archiveResponse,
  bundleResponse,
  cloudInitResponse,
  PLAIN,
  userDataResponse,
  withBody,
  YAML,
  type ArchiveResponse,
} from './responses.ts';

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
  /** Gets the tag of the built response. */
  readonly onTag?: (tag: string) => void;
  readonly build: () => ArchiveResponse | Promise<ArchiveResponse>;
}

export type BootEncoder = (input: FormatInput) => PlannedBoot | Promise<PlannedBoot>;

function archive(format: ArchiveFormat): BootEncoder {
  return async ({ nodeId, exchange, options, files, isInEmergency }) => {
    const more = { isInEmergency: isInEmergency(nodeId), ifNoneMatch: exchange.header('if-none-match') };
    const { shared, own } = await files.archivePlan(nodeId, format, options);
    const plan = { shared, own: { ...own, format, ...more } };
    return { plan, name: 'archiveResponse', build: () => archiveResponse(plan) };
  };
}

export const encodeBundle: BootEncoder = async ({ nodeId, exchange, options, view }) => {
  const { onTag, ...plan } = await view.bundle(nodeId, options, exchange);
  const build = (): Promise<ArchiveResponse> => bundleResponse(plan);
  // A short end costs less than its way to a worker.
  return plan.own.keptDigest === undefined ? { plan, name: 'bundleResponse', build, onTag } : { build };
};

const userData: BootEncoder = async ({ nodeId, options, files }) => {
  const input = files.cloudInitInput(nodeId);
  const { shared, own } = await files.archivePlan(nodeId, 'tar.gz', options);
  const plan = { shared, own: { ...own, input } };
  return { plan, name: 'userDataResponse', build: () => userDataResponse(plan) };
};

const text = (type: string, body: string): PlannedBoot => ({
  build: () => withBody({}, type, [Buffer.from(body)]),
});

function cloudInitText(file: 'metaData' | 'networkConfig'): BootEncoder {
  return ({ nodeId, files }) => {
    const plan = { shared: {}, own: { ...files.cloudInitInput(nodeId), packages: new Map(), file } };
    return { plan, name: 'cloudInitResponse', build: () => cloudInitResponse(plan) };
  };
}

const commandLine = ({ nodeId, options, files }: FormatInput): string => files.commandLine(nodeId, options);

/** By what follows `/boot/NODE` in the path. */
export const BOOT_FORMATS: ReadonlyMap<string, BootEncoder> = new Map<string, BootEncoder>([
  ...ARCHIVE_FORMATS.map((format) => [`.${format}`, archive(format)] as const),
  ['/meta-data', cloudInitText('metaData')],
  ['/user-data', userData],
  ['/vendor-data', () => text(YAML, '#cloud-config\n{}\n')],
  ['/network-config', cloudInitText('networkConfig')],
  ['/cmdline', (input) => text(PLAIN, `${commandLine(input)}\n`)],
  ['/cmdline.ipxe', (input) => text(PLAIN, `#!ipxe\nset cmdline ${commandLine(input)}\n`)],
  ['/bundle', encodeBundle],
]);
