/** Decides whether today's surface keeps the promises of all releases. */
import { findBreaks, type Break } from './types/compare.ts';
import type { Exception } from './exceptions.ts';
import { findProtoBreaks } from './protos.ts';
import type { Release, Surface } from './records.ts';

function breaksOf(recorded: Surface, later: Surface): Break[] {
  return [...findBreaks(recorded.lines, later.lines), ...findProtoBreaks(recorded.image, later.image)];
}

/** Returns one text per problem. The first line of a text about a break has the form of an exception. */
export function findProblems(
  releases: readonly Release[],
  today: Surface,
  exceptions: readonly Exception[],
): string[] {
  const unknown = exceptions.filter(({ release }) => !releases.some(({ name }) => name === release));
  const problems = releases.flatMap((release, at) => {
    const excepted = exceptions.filter((each) => each.release === release.name).map(({ line }) => line);
    const breaks = breaksOf(release, today);
    const later = excepted.length === 0 ? [] : releases.slice(at + 1);
    const laterBreaks = later.map((each) => ({ name: each.name, breaks: breaksOf(release, each) }));

    const refusalOf = (line: string): string | undefined => {
      const isIn = (list: readonly Break[]): boolean => list.some((each) => each.line === line);
      if (!isIn(breaks))
        return "this exception is stale, because today's code does not break the line: delete it";
      if (later.length === 0)
        return 'this exception is refused, because no later release contradicts the line';
      const keeper = laterBreaks.find((each) => !isIn(each.breaks));
      return keeper && `this exception is refused, because the release ${keeper.name} has the line`;
    };
    return [
      ...breaks.filter(({ line }) => !excepted.includes(line)),
      ...excepted.map((line) => ({ line, reason: refusalOf(line) })),
    ].flatMap(({ line, reason }) => (reason === undefined ? [] : [`${release.name} ${line}\n    ${reason}`]));
  });
  return [
    ...problems,
    ...unknown.map(({ release, line }) => `${release} ${line}\n    this exception names no recorded release`),
  ];
}
