/** The checks use the site with the protection that `init` gives it. They only shorten its timers. */
import assert from 'node:assert/strict';

const SITE_LINES = [/^complete = true$/mu, /^on_conflict = "refuse"$/mu];
const VCLUSTER_LINES = [/^policy\.rollout = "1,10%,100%"$/mu, /^policy\.observers = \["/mu];

/** Throws if the text of a site file lacks a line that protects the example site. */
export function assertKeepsPolicy(site: string): void {
  const assertHas = (text: string, lines: readonly RegExp[], where: string): void => {
    for (const line of lines)
      assert.ok(
        line.test(text),
        `${where} lacks ${line.source}: keep that line, and prepare with --now or --overwrite`,
      );
  };
  assertHas(site, SITE_LINES, 'the site');
  for (const heading of ['[vclusters.service]', '[vclusters.compute]'])
    assertHas(
      site.split(/^(?=\[)/mu).find((table) => table.startsWith(heading)) ?? '',
      VCLUSTER_LINES,
      heading,
    );
}

/** Adapts the guide's commands that write the site. By default, Slurm lets each test job of an observer wait up to 3 seconds. */
export const withShortTimers = (script: string): string =>
  script
    .replaceAll(/(?<=healthy_seconds = )\d+/gu, '2')
    .replace(
      /^pact-journal init .*/mu,
      '$&\necho SchedulerParameters=batch_sched_delay=0 >>site/files/slurm.liquid',
    );
