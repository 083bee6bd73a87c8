#!/usr/bin/env node
// Starts the command line: in a checkout from its sources, in an installed package from dist/.

// An import of node:fs would load its streams and promises too.
const { existsSync } = process.getBuiltinModule?.('node:fs') ?? (await import('node:fs'));
const [major, minor] = process.versions.node.split('.').map(Number);
const checkout = new URL('../../../scripts/lib/', import.meta.url);

if (existsSync(new URL('../src/cli/main.ts', import.meta.url))) {
  const { pinnedNode, root } = await import(new URL('workspace.mjs', checkout).href);
  if (existsSync(pinnedNode())) {
    const { launch } = await import(new URL('launch.mjs', checkout).href);
    launch(process.argv.slice(2));
  } else {
    fail(`this checkout is not installed yet: run "npm start" in ${root} first`);
  }
} else if (major > 22 || (major === 22 && minor >= 15)) {
  await import(new URL('../dist/cli.js', import.meta.url).href);
} else {
  fail(`needs Node 22.15 or newer, this is ${process.versions.node}`);
}

function fail(message) {
  process.stderr.write(`pact-journal: ${message}\n`);
  process.exitCode = 2;
}
