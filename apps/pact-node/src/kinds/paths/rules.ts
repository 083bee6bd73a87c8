/** The rules that all kinds of paths share. */
import {
  DIRECTORY,
  LINK,
  UPDATES_PATH,
  VERSION_PATH,
  withContent,
  type BundleItem,
} from '@pact-journal/boot-files/internal/protocol';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { USERS_JOB } from '../../jobs/commands.ts';
import { cached, type Scene } from '../../scene.ts';
import { statOf } from '../../system/files.ts';
import { STAGES } from '../kind.ts';
import { canUserChangePath } from './user-changes.ts';

/** Repositories, their keys, and what it takes to reach them. */
const PACKAGE_SOURCES =
  /^\/(?:etc\/(?:apt|dnf|zypp|yum\.repos\.d|pki\/(?:rpm-gpg|ca-trust)|hosts|resolv\.conf)|usr\/share\/keyrings|usr\/local\/share\/ca-certificates)(?:\/|$)/u;

/** An update reads these to find the services that it must not restart. */
const RESTART_EXCLUSIONS = /^\/etc\/(?:needrestart|sysconfig\/services)(?:\/|$)/u;

/** The declared keys need no package. */
const KEYS = /^\/etc\/ssh\/(?:pact-keys\/|sshd_config\.d\/00-pact-keys\.conf$)/u;
/** With the program that reads them. */
const LOGIN_FILES = [
  [/^\/(?:etc\/ssh|root\/\.ssh)(?:\/|$)/u, '/usr/sbin/sshd'],
  [/^\/etc\/sudoers(?:\.d(?:\/|$)|$)/u, '/usr/bin/sudo'],
] as const;

const PAM_FOLDERS = ['lib64', 'lib/x86_64-linux-gnu', 'lib/aarch64-linux-gnu'].flatMap((lib) => [
  `/${lib}`,
  `/usr/${lib}`,
]);

/** pam_nologin refuses all users but root until the boot ends, unless a rule skips it. A missing module would refuse root too. */
function opensPam(item: BundleItem, { host, bundle }: Scene): boolean {
  const modules: readonly string[] = contentOf(bundle, item).match(/\bpam_\w+\.so/gu) ?? [];
  const isThere = (module: string): boolean =>
    PAM_FOLDERS.some((folder) => statOf(`${host.root}${folder}/security/${module}`) !== undefined);
  return modules.includes('pam_succeed_if.so') && modules.every(isThere);
}

/** On a running node, administrators can log in already, and these files can need a new version of their program. */
function isForLogins(item: BundleItem, scene: Scene): boolean {
  const { host } = scene;
  if (host.isBooting && item.key === '/etc/pam.d/sshd') return opensPam(item, scene);
  const [, program] = (host.isBooting && LOGIN_FILES.find(([paths]) => paths.test(item.key))) || [];
  if (program === undefined) return KEYS.test(item.key);
  // A package can bring the owner.
  const { owner = '' } = withContent(item) ?? DIRECTORY.read(item) ?? {};
  return KEYS.test(item.key) || (/^[\d:]*$/u.test(owner) && statOf(host.root + program) !== undefined);
}

const changesPackages = cached(
  ({ header, items }: Bundle) => header.managesPackages || items.some(({ key }) => key === UPDATES_PATH),
);

export const PATH_RULES = {
  stage: STAGES.paths,
  canUserCause: canUserChangePath,
  stageOf(item: BundleItem, scene: Scene): number {
    const [{ key, jobs }, managesPackages] = [item, changesPackages(scene.bundle)];
    if (key === VERSION_PATH) return STAGES.last;
    const isSource =
      jobs.includes(USERS_JOB) ||
      (managesPackages && (PACKAGE_SOURCES.test(key) || RESTART_EXCLUSIONS.test(key)));
    if (isSource) return STAGES.sources;
    return managesPackages && isForLogins(item, scene) ? STAGES.logins : STAGES.paths;
  },
};

export const isSecret = (item: BundleItem): boolean => withContent(item)?.isSecret === true;

/** Returns the SHA-256 of a declared content, or the target of a declared link. */
export const declaredFingerprint = (item: BundleItem): string | undefined =>
  withContent(item)?.sha256 ?? LINK.read(item)?.target;
