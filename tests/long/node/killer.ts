/** Loaded before pact-node: kills it after the lasting change below ROOT/etc that has the number STEP. */
import fs from 'node:fs';

const CHANGES = [
  'mkdirSync',
  'renameSync',
  'rmSync',
  'rmdirSync',
  'unlinkSync',
  'linkSync',
  'symlinkSync',
  'writeFileSync',
] as const;
let left = Number(process.env['STEP']);

for (const name of CHANGES) {
  const change = fs[name] as (...args: unknown[]) => unknown;
  Object.assign(fs, {
    [name](...args: unknown[]) {
      const result = change(...args);
      const lasts = args.some(
        (each) => typeof each === 'number' || String(each).startsWith(`${String(process.env['ROOT'])}/etc/`),
      );
      if (lasts && --left === 0) process.kill(process.pid, 'SIGKILL');
      return result;
    },
  });
}
