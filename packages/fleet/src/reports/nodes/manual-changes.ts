/** Turns the request of `pact-node commit` into contents and a delta. docs/internals/node-protocol.md has the format. */
import { problemOfDeclaredPath, fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import { secretSteps } from '@pact-journal/host-capture/internal/secrets';
import {
  canonicalKey,
  parseStateDelta,
  type JournalState,
  type StateDelta,
} from '@pact-journal/journal-state';
import { hashOf, invalid, runWithPauses } from '@pact-journal/journal/internal/member';
import { reactionsOf } from '@pact-journal/journal-state/internal/commands';

export interface NewContent {
  readonly path: string;
  readonly content: Buffer;
  readonly secret: boolean;
  readonly notSecret: boolean;
}

export interface ManualChanges {
  readonly message: string;
  readonly delta: StateDelta;
  readonly contents: readonly NewContent[];
  /** What the administrator should know about the result. */
  readonly notes: readonly string[];
}

type Journal = Pick<JournalState, 'contentAccess' | 'effectiveItem' | 'secrets'>;

const PATHS_MAX = 100;
const SYSCTLS = '/proc/sys/';
const READABLE_BY_ALL = 0o004;

const decoded = (base64: string): string => Buffer.from(base64, 'base64').toString();

/** Throws INVALID_ARGUMENT, or a `JournalStateError` for a malformed item. */
export async function manualChangesIn(body: string, Node: string, journal: Journal): Promise<ManualChanges> {
  const [first = '', ...lines] = body.split('\n').filter((line) => line !== '');
  const [, access, encodedMessage] = /^commit (auto|secret|public) ([\w+/=]+)$/u.exec(first) ?? [];
  if (encodedMessage === undefined) throw invalid('line 1: expected "commit", the access and the message');
  if (lines.length === 0 || lines.length > PATHS_MAX)
    throw invalid(`a commit needs 1 to ${String(PATHS_MAX)} paths`);
  const [files, kernel] = [new Map<string, object>(), new Map<string, object>()];
  const [contents, notes]: [NewContent[], string[]] = [[], []];
  for (const [at, line] of lines.entries()) {
    const [, type, encodedPath = '', octal = '', owner = '', data = '', privateMark] =
      /^(file|link|directory|absent) ([\w+/=]+) ([0-7]{1,4}) (\S+:\S+) ([\w+/=]*)( private)?$/u.exec(line) ??
      [];
    if (type === undefined)
      throw invalid(`line ${String(at + 2)}: expected a type, a path, a mode, an owner and data`);
    const path = decoded(encodedPath);
    if (type === 'file' && path.startsWith(SYSCTLS)) {
      const name = path.slice(SYSCTLS.length).replaceAll(/[./]/gu, (each) => (each === '.' ? '/' : '.'));
      const key = canonicalKey('kernel', name);
      kernel.set(key, { action: 'Add', key, value: decoded(data).trim().split(/\s+/u).join(' ') });
      continue;
    }
    const problem = /^\/(?:proc|sys|dev)\/|^\/etc\/pact\/(?:state\/|node\.(?:key|pem)$)/u.test(path)
      ? 'it belongs to the running system'
      : problemOfDeclaredPath(path);
    if (problem !== undefined) throw invalid(`${JSON.stringify(path)} cannot be declared: ${problem}`);
    const present = journal.effectiveItem({ Node }, 'files', path);
    const presentSpec = fileSpecOf(present ?? { value: null });
    const { check, edit, initial, purge, template, timeout, syntax } = presentSpec;
    if (edit === 'lines' || edit === 'block')
      throw invalid(
        `${JSON.stringify(path)}: the journal declares only a part of this file: change it with "pact-journal set files" and --line or --block`,
      );
    const units = reactionsOf(presentSpec);
    const attributes = { mode: Number.parseInt(octal, 8), owner };
    const declare = (value: string | null, spec: object): void =>
      void files.set(path, { action: 'Add', key: path, value, spec: { ...units, ...spec } });
    if (edit === 'attributes' && (type === 'file' || type === 'directory')) {
      notes.push(`${path} belongs to the image: only its mode and owner are committed`);
      declare(null, { ...attributes, edit });
      continue;
    }
    if (template === true) notes.push(`${path} was a template: this node no longer follows it`);
    if (type === 'directory')
      notes.push(`${path} is committed without its files: name each one to commit it`);
    if (type === 'absent' && present === undefined)
      throw invalid(`${JSON.stringify(path)} is neither on the node nor declared: check the path`);
    if (type === 'file') {
      const content = Buffer.from(data, 'base64');
      const hash = await hashOf(content);
      const isPrivate =
        journal.secrets.secrecy.judge([])({ path, hash, scopes: [`node/${Node}`] }) === 'secret' ||
        (attributes.mode & READABLE_BY_ALL) === 0 ||
        privateMark !== undefined;
      // A content is public or secret in all files that have it, so only the administrator changes that.
      const secret =
        access === 'secret' || (access === 'auto' && isPrivate && journal.contentAccess(hash) !== 'public');
      const isChecked = secret || access === 'public' || journal.contentAccess(hash) === 'public';
      const sign = isChecked ? undefined : await runWithPauses(secretSteps(path, content));
      if (sign !== undefined)
        throw invalid(`${path} looks like a secret because of ${sign}: pass --secret or --no-secret`);
      if (secret) notes.push(`${path} is stored as a secret`);
      contents.push({ path, content, secret, notSecret: access === 'public' });
      declare(hash, { ...attributes, check, initial, timeout, ...(syntax === 'json' && { syntax }) });
    } else {
      declare(null, {
        type,
        ...(type === 'link' && { target: decoded(data) }),
        ...(type === 'directory' && { ...attributes, purge }),
      });
    }
  }
  const delta = parseStateDelta({ files: [...files.values()], kernel: [...kernel.values()] });
  return { message: decoded(encodedMessage), delta, contents, notes };
}
