/**
 * Keeps dpkg's knowledge of edited conffiles across a revert. dpkg records the MD5 of each conffile as its package has shipped it, and an
 * upgrade replaces a file that still has that MD5. A repacked package ships the edited file, so dpkg would record the edit as the
 * package's own text. The node therefore puts the recorded MD5 into the package's `md5sums`, and writes it back into dpkg's status after
 * it has installed that package.
 */
import { hash } from 'node:crypto';
import { dirname } from 'node:path';
import { copyPath } from '../../state/records.ts';
import {
  exists,
  makeOpenFolder,
  readBytes,
  readLines,
  readText,
  realPath,
  removeFile,
  statOf,
  writeDurably,
  writeFile,
  changeAttributes,
} from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { ask, pathInside } from './apt-commands.ts';
import { outputOf } from './manager.ts';

/** Takes the place of a deleted conffile in a repacked package. If the package lacked the file, the next upgrade would bring it back. */
export const PLACEHOLDER = '# This file was deleted before pact-node saved its package.\n';
/** No file has this MD5, so dpkg treats every version as edited. */
const UNKNOWN_MD5 = '0'.repeat(32);

export function md5Of(file: string): string | undefined {
  const real = realPath(file);
  return real !== undefined && statOf(real)?.isFile() === true ? hash('md5', readBytes(real)) : undefined;
}

/** Returns the MD5 that dpkg has for each conffile. An obsolete one counts only if no other package has taken it over. */
function recordedMd5s({ root }: Host): ReadonlyMap<string, string> {
  const status = readText(`${root}/var/lib/dpkg/status`) ?? '';
  const rows = [...status.matchAll(/^ (\/.*) ([\da-f]{32})( obsolete)?$/gmu)];
  return new Map(
    [...rows.filter((row) => row[3] !== undefined), ...rows.filter((row) => row[3] === undefined)].map(
      ([, path = '', md5 = '']) => [path, md5],
    ),
  );
}

const md5sumsIn = (text: string): ReadonlyMap<string, string> =>
  new Map(
    Array.from(text.matchAll(/^([\da-f]{32}) {2}\/?(.*)/gmu), ([, md5 = '', path]) => [
      `/${path ?? ''}`,
      md5,
    ]),
  );

/** Completes the conffiles in a directory from `dpkg-repack --generate`. Each gets its shipped text if the node still has that. */
export function completeConffiles(host: Host, tree: string): void {
  const conffiles = readLines(`${tree}/DEBIAN/conffiles`);
  if (conffiles.length === 0) return;
  const recorded = recordedMd5s(host);
  const md5sums = new Map(md5sumsIn(readText(`${tree}/DEBIAN/md5sums`) ?? ''));
  for (const path of conffiles) {
    const [file, md5] = [tree + path, recorded.get(path) ?? UNKNOWN_MD5];
    md5sums.set(path, md5);
    const isPlain = statOf(file)?.isFile() === true;
    if (isPlain && md5Of(file) === md5) continue;
    const shipped = [copyPath(host, path), `${host.root}${path}.dpkg-dist`].find(
      (each) => md5Of(each) === md5,
    );
    if (isPlain && shipped === undefined) continue;
    // dpkg would unpack a link over its own target.
    const source = realPath(shipped ?? host.root + path);
    const stat = source === undefined ? undefined : statOf(source);
    removeFile(file);
    makeOpenFolder(dirname(file));
    writeFile(file, source !== undefined && stat?.isFile() === true ? readBytes(source) : PLACEHOLDER);
    const made = statOf(file);
    if (made !== undefined && stat?.isFile() === true) changeAttributes(file, made, stat, stat.mode & 0o7777);
  }
  const sums = `${tree}/DEBIAN/md5sums`;
  writeFile(sums, Array.from(md5sums, ([path, md5]) => `${md5}  ${path.slice(1)}\n`).join(''));
  const made = statOf(sums);
  if (made !== undefined) changeAttributes(sums, made, undefined, 0o644);
}

/** One line for each MD5 that is still to be written back: the package, its architecture and version, the MD5 and the path. */
const duePath = ({ root }: Host): string => `${root}/var/lib/pact-node/conffiles`;

/** Returns true if dpkg-repack has built this file, and has put the node's conffiles into it. */
export async function hasLocalConffiles(host: Host, file: string): Promise<boolean> {
  const info = outputOf(await ask(host, ['dpkg-deb', '--info', pathInside(host, file)]));
  return info.includes('by dpkg-repack.)') && / lines +conffiles\b/u.test(info);
}

/** Returns the lines for one package file. Earlier releases have saved packages without the MD5s of their conffiles. */
async function dueFor(host: Host, file: string): Promise<readonly string[]> {
  if (!(await hasLocalConffiles(host, file))) return [];
  const inside = pathInside(host, file);
  const format = '--showformat=${Package} ${Architecture} ${Version}';
  const header = outputOf(await ask(host, ['dpkg-deb', '--show', format, inside]));
  // A package can lack md5sums.
  const read = async (member: string): Promise<string> =>
    (await ask(host, ['dpkg-deb', '--info', inside, member])).stdout;
  const [shipped, recorded] = [md5sumsIn(await read('md5sums')), recordedMd5s(host)];
  // Without the shipped MD5, a file that dpkg treats as edited now must stay so. An upgrade moves an edited obsolete one aside.
  const ifEdited = (path: string): string | undefined => {
    const md5 = recorded.get(path);
    if (md5 === undefined) return exists(`${host.root}${path}.dpkg-bak`) ? UNKNOWN_MD5 : undefined;
    return md5Of(host.root + path) === md5 ? undefined : md5;
  };
  return ((await read('conffiles')).match(/^\/.*/gmu) ?? []).flatMap((path) => {
    const md5 = shipped.get(path) ?? ifEdited(path);
    return md5 === undefined ? [] : `${header} ${md5} ${path}`;
  });
}

/** Call this before a transaction installs these files. The note is durable, so a later run finishes the work after a power cut. */
export async function noteRepacked(host: Host, files: Iterable<string>): Promise<void> {
  const lines: string[] = [];
  for (const file of files) lines.push(...(await dueFor(host, file)));
  if (lines.length > 0) writeDurably(duePath(host), [...lines, ...readLines(duePath(host)), ''].join('\n'));
}

/**
 * Writes the noted MD5s back under dpkg's lock, and deletes the placeholders. dpkg has no command for that, and Node has no such locks.
 * A line waits while its package is only unpacked, because dpkg records the MD5s when it configures the package.
 */
const WRITE_BACK = String.raw`
use strict; use Fcntl; use IO::Handle;
my ($due, $admin, $placeholder) = ('/var/lib/pact-node/conffiles', '/var/lib/dpkg', ${JSON.stringify(PLACEHOLDER)});
sub slurp { open(my $in, '<', $_[0]) or return ''; local $/; return <$in> // '' }
sub replace {
  my ($path, $text, $mode) = @_;
  open(my $out, '>', "$path.pact-new") or die "E: cannot write $path: $!\n";
  print($out $text) && $out->flush && $out->sync && chmod($mode, $out) && rename("$path.pact-new", $path)
    or die "E: cannot write $path: $!\n";
  open(my $folder, '<', $path =~ s{/[^/]*$}{}r) or die; $folder->sync;
}
my ($lock, $whole) = (undef, pack('s x126', F_WRLCK));
open($lock, '>>', "$admin/lock") && fcntl($lock, F_SETLKW, $whole) or die "E: cannot lock $admin: $!\n";
opendir(my $journal, "$admin/updates") or die;
exit if grep { /^\d+$/ } readdir $journal;
my @stanzas = split /(?<=\n\n)/, slurp("$admin/status");
die "E: cannot read $admin/status\n" unless @stanzas;
my %places;
for my $at (0 .. $#stanzas) {
  $places{join ' ', map { $stanzas[$at] =~ /^$_: (.*)/m ? $1 : '' } qw(Package Architecture Version)} = $at;
}
my $left = '';
for my $line (split /\n/, slurp($due)) {
  my ($package, $md5, $path) = $line =~ /^(\S+ \S+ \S+) (\S+) (.*)/ or next;
  my $at = $places{$package} // next;
  if ($stanzas[$at] =~ /^Status: .* (?:half-installed|unpacked)$/m) { $left .= "$line\n"; next }
  $stanzas[$at] =~ s/^( \Q$path\E) [0-9a-f]{32}$/$1 $md5/m;
  unlink grep { -f && -s _ == length $placeholder && slurp($_) eq $placeholder } $path, "$path.dpkg-dist";
}
replace("$admin/status", join('', @stanzas), 0644);
$left eq '' ? unlink $due : replace($due, $left, 0600);
`;

/** Returns the command that writes the noted MD5s back, or undefined if there are none. */
export function writeBackCommand(host: Host): readonly string[] | undefined {
  if (!exists(duePath(host))) return undefined;
  const script = `${host.run}/conffiles.pl`;
  writeFile(script, WRITE_BACK);
  return ['perl', pathInside(host, script)];
}
