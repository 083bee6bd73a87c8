/** The rules that all kinds of paths share. */
import {
  LINK,
  VERSION_PATH,
  withContent,
  type BundleHeader,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { USERS_JOB } from '../../jobs/commands.ts';
import { STAGES } from '../kind.ts';

/** Repositories, their keys, and what it takes to reach them. */
const PACKAGE_SOURCES =
  /^\/(?:etc\/(?:apt|dnf|zypp|yum\.repos\.d|pki\/(?:rpm-gpg|ca-trust)|hosts|resolv\.conf)|usr\/share\/keyrings|usr\/local\/share\/ca-certificates)(?:\/|$)/u;

export const PATH_RULES = {
  stage: STAGES.paths,
  stageOf({ key, jobs }: BundleItem, { managesPackages }: BundleHeader): number {
    if (key === VERSION_PATH) return STAGES.last;
    const isSource = jobs.includes(USERS_JOB) || (managesPackages && PACKAGE_SOURCES.test(key));
    return isSource ? STAGES.sources : STAGES.paths;
  },
};

export const isSecret = (item: BundleItem): boolean => withContent(item)?.isSecret === true;

/** Returns the SHA-256 of a declared content, or the target of a declared link. */
export const declaredFingerprint = (item: BundleItem): string | undefined =>
  withContent(item)?.sha256 ?? LINK.read(item)?.target;
