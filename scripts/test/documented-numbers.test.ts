/** Compares the versions, levels and limits in the prose of the manual with the code. */
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { MANUAL, read, readAll } from './manual.ts';

const [SECOND, MINUTE, DAY, KIB, MIB] = [1_000, 60_000, 86_400_000, 2 ** 10, 2 ** 20];
const SERVER = 'apps/journal-server/src/server';
const FLEET = 'packages/fleet/src';
const STATE = 'packages/journal-state/src';
const BACKUP = 'packages/journal-backup/src';

/** Per source file: words of the manual with `#` for the number, the constant, and the size of the unit in the words. */
const NUMBERS: Readonly<Record<string, readonly (readonly [string, string, number?])[]>> = {
  [`${STATE}/parse/rules.ts`]: [['`feature level #`', 'RULES_NEWEST']],
  [`${STATE}/limits.ts`]: [
    ['not decided within # minutes', 'APPROVAL_WINDOW_SECONDS', 60],
    ['A TTL can be # minutes', 'TTL_SECONDS_MIN', 60],
    ['minutes to # days', 'TTL_SECONDS_MAX', 86_400],
    ['A file can be up to # MiB', 'SIZE_LIMITS.contentBytes', MIB],
    ['A TTL is # to', 'TTL_SECONDS_MIN'],
    ['up to # records or', 'SEGMENT_RECORDS_MAX'],
  ],
  [`${STATE}/past/cold-store.ts`]: [['one cache of # MiB', 'CACHE_SIZE_BYTES', MIB]],
  [`${STATE}/past/layout.ts`]: [['the newest # operations', 'OPERATION_IDS_MAX']],
  [`${BACKUP}/export/claim.ts`]: [['its last # addresses', 'ADDRESSES_MAX']],
  [`${BACKUP}/export/exporter.ts`]: [['an idle store every # seconds', 'CHORES_MS', SECOND]],
  [`${BACKUP}/export/pruner.ts`]: [['tries again at least every # minutes', 'RETRY_MS.last', MINUTE]],
  [`${BACKUP}/scrub/scrub.ts`]: [['the # newest restore points', 'RECENT_POINTS']],
  [`${BACKUP}/store/object-store.ts`]: [['`timeout`, which is # seconds', 'REQUEST_TIMEOUT_MS', SECOND]],
  [`${SERVER}/alarms/conditions.ts`]: [['expired) within # days', 'CERTIFICATE_DAYS_MIN']],
  [`${SERVER}/alarms/space-guard.ts`]: [['free, but at most # MiB', 'RESERVE_BYTES_MAX', MIB]],
  [`${FLEET}/contacts/answer-pace.ts`]: [['pauses while # answers', 'ANSWERS_MAX']],
  [`${FLEET}/contacts/change-waits.ts`]: [
    ['small request every # seconds', 'WAIT_MS.least', SECOND],
    ['204 after # seconds', 'WAIT_MS.least', SECOND],
    ['for # ms per open wait', 'WAIT_MS.perNode'],
    ['than usual, and lasts at most # seconds', 'WAIT_MS.most', SECOND],
  ],
  [`${FLEET}/reports/nodes/http-commits.ts`]: [['The request can have # MiB', 'BODY_BYTES_MAX', MIB]],
  [`${SERVER}/data-protection/backup-export.ts`]: [
    ['its export for # seconds', 'LAG_ALARM_SECONDS'],
    ['for this, and at least # seconds', 'FINISH_MS_MIN', SECOND],
  ],
  [`${SERVER}/data-protection/backup-guard.ts`]: [
    ['It pauses # times', 'PAUSE_FACTOR'],
    ['has taken, for at least # seconds', 'PAUSE_MS.min', SECOND],
    ['seconds and at most # hours', 'PAUSE_MS.max', 60 * MINUTE],
  ],
  'packages/journal/src/effect/findings.ts': [
    ['more than # headings', 'PARTS_MAX'],
    ['headings, or # MiB', 'SHOWN_BYTES_MAX', MIB],
    ['host list is cut after # characters', 'HOST_LIST_LENGTH_MAX'],
  ],
  'packages/boot-files/src/line-diff.ts': [
    ['span more than # MiB', 'COMPARED_BYTES_MAX', MIB],
    ['a diff of more than # KiB', 'SHOWN_BYTES_MAX', KIB],
  ],
  [`${FLEET}/enrollment/issued-certificates.ts`]: [['up to # such records', 'WAITING_RECORDS_MAX']],
  [`${FLEET}/enrollment/own-authority.ts`]: [['# days without a majority', 'REPLACED_BEFORE_END_MS', DAY]],
  [`${FLEET}/contacts/fleet.ts`]: [['therefore be up to # seconds old', 'SHARED_MS_MAX', SECOND]],
  [`${SERVER}/history/snapshot-pace.ts`]: [
    ['it would free # MiB', 'EVICTABLE_BYTES', MIB],
    ['the last one has # MiB', 'REPLAY_BYTES', MIB],
    ['waits at least # seconds between', 'PAUSE_MS', SECOND],
    ['unless # MiB can be freed', 'URGENT_BYTES', MIB],
  ],
  [`${SERVER}/index/history-index.ts`]: [['a warning and tries again after # seconds', 'RETRY_MS', SECOND]],
  [`${SERVER}/index/index-writer.ts`]: [['less than # MiB free or fails', 'FREE_BYTES_MIN', MIB]],
  'packages/journal/src/levels/level-wait.ts': [['then waits up to # seconds', 'WAIT_MS_MAX', SECOND]],
  [`${SERVER}/metrics/event-loop-delay.ts`]: [['cover the last # seconds', 'PERIOD_MS', SECOND]],
  [`${SERVER}/traces/span-queue.ts`]: [['# seconds for the collector', 'CLOSE_MS_MAX', SECOND]],
};

/** Computes a constant from its source, because most are not exported. */
function constantIn(path: string, expression: string): unknown {
  const expand = (text: string): string =>
    text.replaceAll(/\b[A-Z]\w+/gu, (name) => {
      const value = new RegExp(`const ${name}\\b[^=]*= ([^;]+?)(?: as const)?;`, 'u').exec(read(path))?.[1];
      return value === undefined ? name : `(${expand(value)})`;
    });
  return runInNewContext(expand(expression));
}

const PAGES = Array.from(MANUAL, ([page, text]) => ({ page, text: text.replaceAll(/\s+/gu, ' ') }));

const found = (pattern: RegExp): readonly { readonly page: string; readonly value: string }[] =>
  PAGES.flatMap(({ page, text }) =>
    Array.from(text.matchAll(pattern), ([, value = '']) => ({ page, value })),
  );

test.each(
  Object.entries(NUMBERS).flatMap(([path, rows]) =>
    rows.map(([words, name, unit = 1]) => ({ path, words, name, unit })),
  ),
)('$words agrees with $name', ({ path, words, name, unit }) => {
  const places = found(new RegExp(words.replaceAll(/[()]/gu, '\\$&').replace('#', '(\\d[\\d,.]*)'), 'gu'));
  expect(places, 'no page has these words').not.toEqual([]);
  for (const { page, value } of places)
    expect(Number(value.replaceAll(',', '')) * unit, page).toBe(constantIn(path, name));
});

test('the table of feature levels ends with the newest one, and no page names a higher one', () => {
  const newest = constantIn(`${STATE}/parse/rules.ts`, 'RULES_NEWEST');
  expect(
    read('docs/operations/upgrading.md')
      .match(/(?<=^\| )\d+(?= +\| \d)/gmu)
      ?.at(-1),
  ).toBe(String(newest));
  expect(
    found(/feature level(?:\]\([^)]*\))? (\d+)/gu).filter(({ value }) => Number(value) > Number(newest)),
  ).toEqual([]);
});

test('the present version and the names of packages match this release', () => {
  const { version } = JSON.parse(read('apps/journal-server/package.json')) as { version: string };
  const present = found(/(?:This is|is at) version (\d+(?:\.\d+)+)/gu);
  const packages = found(/pact-(?:journal|node)[-_](\d+\.\d+\.\d+)/gu);
  expect([...present, ...packages].filter(({ value }) => !`${version}.`.startsWith(`${value}.`))).toEqual([]);
});

test('the page on members names every folder of the server', () => {
  const folders = new Set(Array.from(readAll(`${SERVER}/*/*.ts`).keys(), (path) => path.split('/').at(-2)));
  expect(
    [...folders].filter((name) => !read('docs/internals/member.md').includes(`\`server/${String(name)}\``)),
  ).toEqual([]);
});
