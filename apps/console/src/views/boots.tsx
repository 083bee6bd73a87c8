/** The boots of the compute nodes in the last minutes, on all members. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import UPlot from 'uplot';
import type { BootsAnswer } from '../answers.ts';
import { useApi } from '../api.ts';
import { BootedNodes } from '../fleet/booted.tsx';
import { count, duration } from '../format.ts';
import { Badge, Loaded, Table } from '../parts.tsx';

const EVERY_MS = 2_000;
/** The newest period is not over, so its rate would be too low. */
const SHOWN_MS = 15 * 60_000;

/** All members together. */
interface Period {
  readonly startMs: number;
  readonly perSecond: number;
  readonly failed: number;
  readonly active: number;
  /** Of the slowest member. Null if no boot ended. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

export function Boots({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const reading = useApi<BootsAnswer>('/api/boots', EVERY_MS);
  return (
    <>
      <h1>Boots</h1>
      <BootedNodes parameters={parameters} />
      <h2>The last 15 minutes</h2>
      <Loaded reading={reading}>{(boots) => <Charts boots={boots} />}</Loaded>
    </>
  );
}

function Charts({ boots }: { readonly boots: BootsAnswer }): JSX.Element {
  const periods = periodsOf(boots);
  const last = periods.findLast(({ perSecond }) => perSecond > 0);
  const isRecent = last !== undefined && last.startMs > boots.now_ms - 3 * boots.period_ms;
  const sum = (of: 'active' | 'refused' | 'subscribers'): number =>
    boots.members.reduce((total, member) => total + member[of], 0);
  const times = periods.map(({ startMs }) => startMs / 1_000);
  return (
    <>
      <dl class="figures">
        <div>
          <dt>Active streams</dt>
          <dd>{count(sum('active'))}</dd>
        </div>
        <div>
          <dt>Boots per second, last {boots.period_ms / 1_000} s</dt>
          <dd>{isRecent ? count(Math.round(last.perSecond)) : '0'}</dd>
        </div>
        <div>
          <dt>p99, last {boots.period_ms / 1_000} s</dt>
          <dd>{isRecent && last.p99Ms !== null ? duration(last.p99Ms) : '–'}</dd>
        </div>
        <div>
          <dt>Refused since the start</dt>
          <dd>{count(sum('refused'))}</dd>
        </div>
        <div>
          <dt>gRPC subscribers</dt>
          <dd>{count(sum('subscribers'))}</dd>
        </div>
      </dl>
      {boots.members.some(({ reachable }) => !reachable) && (
        <p class="age">These figures lack the members that do not answer.</p>
      )}
      {last === undefined && <p class="quiet">No compute node has booted in the last 15 minutes.</p>}
      <Chart
        title="Boots per second, and active streams"
        times={times}
        series={[
          { label: 'boots per second', color: '--accent', values: periods.map(({ perSecond }) => perSecond) },
          { label: 'active streams', color: '--quiet', values: periods.map(({ active }) => active) },
        ]}
      />
      <Chart
        title="Duration in milliseconds"
        times={times}
        series={[
          { label: 'p99', color: '--warning', values: periods.map(({ p99Ms }) => p99Ms) },
          { label: 'median', color: '--accent', values: periods.map(({ p50Ms }) => p50Ms) },
        ]}
      />
      <Members boots={boots} />
    </>
  );
}

function Members({ boots }: { readonly boots: BootsAnswer }): JSX.Element {
  const columns = ['Member', 'Active', 'Boots in 15 minutes', 'Failed', 'Longest p99', 'Refused'];
  return (
    <section aria-labelledby="by-member">
      <h2 id="by-member">Members</h2>
      <Table label="Boots per member" columns={columns} numbers={columns.slice(1)}>
        {boots.members.map(({ id, reachable, active, refused, periods }) => (
          <tr key={id}>
            <th scope="row">
              Member {id} {!reachable && <Badge level="bad">no answer</Badge>}
            </th>
            <td class="number">{reachable ? count(active) : '–'}</td>
            <td class="number">
              {reachable ? count(periods.reduce((sum, period) => sum + period.boots, 0)) : '–'}
            </td>
            <td class="number">
              {reachable ? count(periods.reduce((sum, period) => sum + period.failed, 0)) : '–'}
            </td>
            <td class="number">
              {periods.length === 0 ? '–' : duration(Math.max(...periods.map((period) => period.p99_ms)))}
            </td>
            <td class="number">{reachable ? count(refused) : '–'}</td>
          </tr>
        ))}
      </Table>
    </section>
  );
}

/** Adds up the members, and fills the periods without boots. */
function periodsOf({ now_ms: nowMs, period_ms: lengthMs, members }: BootsAnswer): readonly Period[] {
  const all = members.flatMap(({ periods }) => periods);
  const byStart = Map.groupBy(all, ({ start_ms: startMs }) => startMs);
  const newest = nowMs - (nowMs % lengthMs) - lengthMs;
  return Array.from({ length: Math.floor(SHOWN_MS / lengthMs) }, (_, index, length = SHOWN_MS / lengthMs) => {
    const startMs = newest - (length - 1 - index) * lengthMs;
    const found = byStart.get(startMs) ?? [];
    const sum = (of: 'active' | 'boots' | 'failed'): number =>
      found.reduce((total, each) => total + each[of], 0);
    const slowest = (of: 'p50_ms' | 'p99_ms'): number | null =>
      found.length === 0 ? null : Math.max(...found.map((each) => each[of]));
    return {
      startMs,
      perSecond: (1_000 * sum('boots')) / lengthMs,
      failed: sum('failed'),
      active: sum('active'),
      p50Ms: slowest('p50_ms'),
      p99Ms: slowest('p99_ms'),
    };
  });
}

interface ChartSeries {
  readonly label: string;
  /** A variable of the style sheet. */
  readonly color: string;
  readonly values: readonly (number | null)[];
}

const CHART_HEIGHT = 180;

/** `timeS` is in seconds since 1970. */
const minuteOf = (timeS: number): string => new Date(timeS * 1_000).toLocaleTimeString('sv').slice(0, 5);

function Chart({
  title,
  times,
  series,
}: {
  readonly title: string;
  readonly times: readonly number[];
  readonly series: readonly ChartSeries[];
}): JSX.Element {
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<UPlot | null>(null);
  const data: UPlot.AlignedData = [[...times], ...series.map(({ values }) => [...values])];
  useEffect(() => {
    const element = place.current;
    if (element === null) return undefined;
    const create = (): void => {
      chart.current?.destroy();
      // The canvas needs the color of the present theme, not the one of the variable.
      const color = (name: string): string => {
        element.style.color = `var(${name})`;
        return getComputedStyle(element).color;
      };
      const axis = {
        stroke: color('--quiet'),
        grid: { stroke: color('--line'), width: 1 },
        ticks: { stroke: color('--line'), width: 1 },
      };
      chart.current = new UPlot(
        {
          width: element.clientWidth,
          height: CHART_HEIGHT,
          series: [
            { label: 'time', value: (_chart, time) => (time === null ? '–' : minuteOf(time)) },
            ...series.map(({ label, color: name }) => ({
              label,
              stroke: color(name),
              width: 2,
              points: { show: false },
            })),
          ],
          axes: [
            { ...axis, values: (_chart, times) => times.map(minuteOf) },
            { ...axis, size: 60 },
          ],
          scales: { y: { range: (_chart, _least, most) => [0, Math.max(1, 1.1 * most)] } },
        },
        data,
        element,
      );
      element.style.color = '';
    };
    create();
    const resizing = new ResizeObserver(() => {
      chart.current?.setSize({ width: element.clientWidth, height: CHART_HEIGHT });
    });
    resizing.observe(element);
    const theme = matchMedia('(prefers-color-scheme: dark)');
    theme.addEventListener('change', create);
    return () => {
      resizing.disconnect();
      theme.removeEventListener('change', create);
      chart.current?.destroy();
      chart.current = null;
    };
  }, []);
  useEffect(() => {
    chart.current?.setData(data);
  }, [data]);
  const most = series.map(
    ({ label, values }) => `${label}: at most ${Math.max(...values.map(Number)).toFixed(0)}`,
  );
  return (
    <figure>
      <figcaption>{title}</figcaption>
      <div
        ref={place}
        class="chart"
        role="img"
        aria-label={`${title} in the last 15 minutes. ${most.join(', ')}.`}
      />
    </figure>
  );
}
