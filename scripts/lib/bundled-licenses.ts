/** Collects the licenses that must accompany a bundle. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the licenses of the installed packages that contain these files. */
export function licensesOf(modules: readonly string[]): string {
  const packages = new Set(modules.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
  const licenses = [...packages].sort().map((path) => {
    const files = readdirSync(path).filter((name) => /^(?:licen[sc]e|notice)/i.test(name));
    const { name, version, license } = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as Record<
      string,
      string
    >;
    const texts = files.map((file) => readFileSync(join(path, file), 'utf8'));
    return [`${name} ${version} (${license})`, ...texts].join('\n\n');
  });
  return licenses.join('\n\n-----\n\n');
}
