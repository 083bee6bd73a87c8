/** The configuration of this node. docs/internals/node-protocol.md describes the format. */
import { withContent, type BundleHeader, type BundleItem } from '@pact-journal/boot-files/internal/protocol';

/** The newest feature level whose items this program carries out. */
export const NODE_LEVEL = 17;

export interface Bundle {
  readonly header: BundleHeader;
  /** In the order of their lists. */
  readonly items: readonly BundleItem[];
  /** By SHA-256, with the joined contents. */
  readonly contents: ReadonlyMap<string, Buffer>;
}

/** These files list all delivered ones, so they change with each of them. */
export const isDeliveryRecord = (path: string): boolean =>
  path === '/etc/pact/delivered' || path === '/etc/pact/delivered-node';

/** Returns an empty text unless the item has a content. */
export const contentOf = ({ contents }: Pick<Bundle, 'contents'>, item: BundleItem): string =>
  contents.get(withContent(item)?.sha256 ?? '')?.toString() ?? '';

/** Returns a path or the name of an item without `#NAME`. */
export const withoutPart = (key: string): string => key.replace(/#[\w-]+$/u, '');
