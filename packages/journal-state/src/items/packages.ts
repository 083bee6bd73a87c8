/** The names and versions of packages. They become arguments of apt and dnf. */

export const ANY_VERSION = '*';
export const NOT_INSTALLED = '-';

export function problemOfPackage(name: string, version: string): string | undefined {
  // apt reads a `-` at the end as a removal, and both tools take the name of a file for that file.
  if (!/^\w[\w+.:-]{0,254}$/u.test(name) || /(?:-|\.rpm)$/u.test(name))
    return 'expected the name of a package, such as "slurmd"';
  const isVersion =
    /^(?:\w[\w+.:~^,-]*)?\*?$/u.test(version) &&
    !/^(?:latest|present|installed|absent|true|false)$|-$/u.test(version);
  return isVersion
    ? undefined
    : 'expected a version such as "23.02.6-1", or "*" for any. To remove the package, list it in remove';
}
