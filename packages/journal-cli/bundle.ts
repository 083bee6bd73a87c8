/** Builds the bundle that `src/quick.ts` starts. */
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { licensesOf } from '../../scripts/lib/bundled-licenses.ts';
import { QUICK_COMMANDS } from './src/quick.ts';

/**
 * Loads these modules of Node at their first use, because most commands never use them. `isIPv6` compiles a large regular
 * expression, which an address without a colon does not need.
 */
const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup: (bundler) => {
    bundler.onResolve(
      { filter: /^(?:node:)?(?:child_process|crypto|dns|fs|fs\/promises|net|os)$/ },
      ({ path }) => ({ path: path.replace('node:', ''), namespace: 'lazy' }),
    );
    bundler.onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({
      contents: `const load = () => process.getBuiltinModule('node:${path}');
        const isIPv6 = (text) => text.includes(':') && load().isIPv6(text);
        for (const name of ${JSON.stringify(Object.keys(process.getBuiltinModule(path) ?? {}))})
          Object.defineProperty(exports, name, { enumerable: true, get: () => (name === 'isIPv6' ? isIPv6 : load()[name]) });`,
    }));
  },
};

/** The index of grpc-js reads these modules only in getters, and no command of the bundle starts a server. */
const withoutGrpcServer: Plugin = {
  name: 'without-grpc-server',
  setup: (bundler) =>
    bundler.onLoad({ filter: /grpc-js\/build\/src\/server(?:-credentials|-interceptors)?\.js$/ }, () => ({
      contents: 'module.exports = {};',
    })),
};

/** The client validates items only in `commit` and in `submit` without `force`, and no command of the bundle calls those. */
const withoutValidator: Plugin = {
  name: 'without-validator',
  setup: (bundler) =>
    bundler.onLoad({ filter: /journal-client\/src\/verdict\.ts$/ }, () => ({
      contents:
        "export function verdictOn() { throw new Error('assertion failed: a quick command has no items'); }",
    })),
};

/** Writes `quick.cjs` and the licenses of the packages in it to `folder`. Returns the paths of its modules. */
export async function buildBundle(folder: string, packageFolder = '.'): Promise<readonly string[]> {
  const { metafile } = await build({
    absWorkingDir: process.cwd(),
    stdin: { contents: "import { main } from './src/main.ts'; main({});", resolveDir: packageFolder },
    outfile: join(folder, 'quick.cjs'),
    bundle: true,
    platform: 'node',
    target: 'node22.15',
    conditions: ['@pact-journal/source'],
    // The main file of jsonc-parser is UMD, whose `require` calls esbuild cannot follow.
    mainFields: ['module', 'main'],
    // grpc-js needs the first one only in servers. The others renew a login.
    external: ['@grpc/proto-loader', 'openid-client', '@pact-journal/outgoing-http'],
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': '__filename', 'import.meta.dirname': 'undefined' },
    banner: { js: '(function (require, __filename) {' },
    footer: { js: '})' },
    format: 'cjs',
    minify: true,
    metafile: true,
    plugins: [
      lazyBuiltins,
      withoutGrpcServer,
      withoutValidator,
      {
        name: 'only-quick-commands',
        setup: (bundler) =>
          bundler.onResolve({ filter: /^\.\/commands\// }, ({ path }) =>
            QUICK_COMMANDS.includes(basename(path, '.ts')) ? undefined : { external: true },
          ),
      },
    ],
  });
  const modules = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
  writeFileSync(join(folder, 'quick.licenses.txt'), licensesOf(modules));
  return modules;
}
