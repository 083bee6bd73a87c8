/** Compares `proto` with the proto files of the last release, with `buf breaking`. */
import { lastReleaseWith } from './last-release/files.ts';
import { unintended, WIRE_BREAKS } from './last-release/intended-breaks.ts';
import { capture, fail } from './lib/workspace.mjs';

/** The exit status of buf if it has findings. */
const HAS_FINDINGS = 100;

interface Finding {
  readonly type: string;
  readonly message: string;
}

const release = lastReleaseWith('buf.yaml', 'proto');
const { code, output, stdout } = capture('buf', ['breaking', '--against', release, '--error-format=json']);
if (code !== 0 && code !== HAS_FINDINGS) fail(`buf breaking failed: ${output}`);
const findings = (stdout.match(/.+/gu) ?? []).map((line) => JSON.parse(line) as Finding);
const problems = unintended(
  new Map(findings.map(({ type, message }) => [message, `breaks the last release, by buf's rule ${type}`])),
  WIRE_BREAKS,
);
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
