#!/usr/bin/env node
/** Starts the command line. npm links only one `pact-journal` per project, so this one defers to an installed server. */
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);

if (major > 22 || (major === 22 && minor >= 15)) {
  if (!(await import('./quick.ts')).startQuickly()) {
    const server = serverProgram();
    if (server === undefined) await (await import('./internal/program.ts')).main({});
    else await import(server);
  }
} else {
  process.stderr.write(`pact-journal: needs Node 22.15 or newer, this is ${process.versions.node}\n`);
  process.exitCode = 2;
}

function serverProgram(): string | undefined {
  try {
    return import.meta.resolve('@pact-journal/journal-server/bin/pact-journal.js');
  } catch {
    return undefined;
  }
}
