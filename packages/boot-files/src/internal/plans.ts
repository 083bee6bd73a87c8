/** Only for the packages of pact-journal. These names can change in any release. */
export { buildArchive, type ArchivePlan } from '../archive/own-parts.ts';
export { buildBundle, ownDigestIn, type NodeBundlePlan } from '../bundle/own-part.ts';
export { cloudInit, type CloudInitInput } from '../cloud-init.ts';
export { Patcher, type PartHolder } from '../bundle/patcher.ts';
