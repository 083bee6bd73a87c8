import { createRequire } from 'node:module';
import zlib from 'node:zlib';
import { builtInZstd } from './built-in.ts';
import type { Zlib } from './built-in.ts';
import { ZstdError } from './errors.ts';
import { nativeZstd } from './native.ts';
import type { Binding } from './native.ts';
import type { Zstd } from './zstd.ts';

let loaded: Zstd | undefined;

/**
 * Returns zstd-napi if its binary loads, else the zstd in Node 22.15 and newer. Throws {@link ZstdError} `unavailable` if
 * there is neither. Call it early, for example when a directory is opened, not only when there is something to compress.
 */
export function loadZstd(): Zstd {
  return (loaded ??= choose(requireBinding, zlib));
}

/** Returns zstd-napi's native functions. Throws if it is not installed, or its binary is missing or does not load. */
export function requireBinding(): Binding {
  // A CommonJS bundle has no `import.meta.url`.
  const here = (import.meta.url as string | undefined) ?? __filename;
  return createRequire(here)('zstd-napi/binding.js') as Binding;
}

export function choose(load: () => Binding, node: Partial<Zlib>): Zstd {
  try {
    return nativeZstd(load());
  } catch (cause) {
    if (hasZstd(node)) return builtInZstd(node);
    // npm removes an optional package whose install script fails, and then there is nothing to rebuild.
    const isInstalled = !String(cause).includes("'zstd-napi/binding.js'");
    const message =
      `zstd cannot be used on Node ${process.versions.node}: use Node 22.15 or newer, or install a C++ compiler, make ` +
      `and python3 and run \`npm ${isInstalled ? 'rebuild' : 'install'} zstd-napi\`; if install scripts are blocked, ` +
      'allow them for zstd-napi';
    throw new ZstdError('unavailable', message, { cause });
  }
}

function hasZstd(node: Partial<Zlib>): node is Zlib {
  return node.zstdCompressSync !== undefined;
}
