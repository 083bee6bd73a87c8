/** The map of compute nodes. Its canvas covers only the visible part, so its cost does not depend on the size of the fleet. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Condition, FleetBlock } from '../answers.ts';
import { counted } from '../format.ts';
import { linkTo } from '../route.ts';
import { visibleText } from '../visible.ts';
import { conditionAt, ConditionMark, CONDITIONS, LOOKS } from './conditions.tsx';
import { hitAt, LABEL_HEIGHT, labelOf, layOut, nameAt, type Hit, type MapLayout } from './layout.ts';

const HEIGHT_MAX = 520;

export function FleetMap({
  blocks,
  only,
  description,
}: {
  readonly blocks: readonly FleetBlock[];
  /** Fades the other nodes, and leaves out the blocks without such a node. */
  readonly only: Condition | undefined;
  /** For screen readers. */
  readonly description: string;
}): JSX.Element {
  const frame = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const [width, setWidth] = useState(0);
  const [pointer, setPointer] = useState<readonly [x: number, y: number] | undefined>(undefined);
  const layout = useMemo(
    () =>
      layOut(
        only === undefined ? blocks : blocks.filter(({ conditions }) => conditions.includes(only.charAt(0))),
        width,
      ),
    [blocks, only, width],
  );
  const height = Math.min(layout.height, HEIGHT_MAX);
  const paint = (): void => {
    if (canvas.current !== null && width > 0)
      draw(canvas.current, layout, { width, height, top: frame.current?.scrollTop ?? 0 }, only);
  };
  useLayoutEffect(() => {
    const element = frame.current;
    if (element === null) return undefined;
    setWidth(element.clientWidth);
    const resizing = new ResizeObserver(() => setWidth(element.clientWidth));
    resizing.observe(element);
    return () => resizing.disconnect();
  }, []);
  useLayoutEffect(paint, [layout]);
  useEffect(() => {
    const theme = matchMedia('(prefers-color-scheme: dark)');
    theme.addEventListener('change', paint);
    return () => theme.removeEventListener('change', paint);
  }, [layout]);
  const hitOf = (x: number, y: number): Hit | undefined =>
    hitAt(layout, x, y + (frame.current?.scrollTop ?? 0));
  const hit = pointer && hitOf(...pointer);
  return (
    <>
      <div
        ref={frame}
        class="map"
        style={{ height: `${String(height)}px` }}
        role="region"
        aria-label="Map of the compute nodes"
        tabIndex={0}
        onScroll={() => {
          setPointer(undefined);
          paint();
        }}
      >
        <div style={{ height: `${String(layout.height)}px` }}>
          <canvas
            ref={canvas}
            role="img"
            aria-label={description}
            style={{ height: `${String(height)}px`, cursor: hit === undefined ? 'default' : 'pointer' }}
            onPointerMove={({ offsetX, offsetY }) => setPointer([offsetX, offsetY])}
            onPointerLeave={() => setPointer(undefined)}
            onClick={({ offsetX, offsetY }) => {
              const link = linkOf(hitOf(offsetX, offsetY));
              if (link !== undefined) location.hash = link;
            }}
          />
        </div>
      </div>
      <p class="pointed">
        {hit === undefined ? (
          <span class="quiet">
            Click a node to open it, or a name to list its nodes.
            {layout.height > height && ' Scroll for more.'}
          </span>
        ) : (
          <Pointed {...hit} />
        )}
      </p>
    </>
  );
}

function Pointed({ block, at }: Hit): JSX.Element {
  if (at === undefined)
    return (
      <>
        <strong>{labelOf(block)}</strong> {counted(block.conditions.length, 'nodes')}
      </>
    );
  return (
    <>
      <strong>{nameAt(block, at)}</strong> <ConditionMark condition={conditionAt(block.conditions, at)} />{' '}
      <span class="quiet">in {labelOf(block)}</span>
    </>
  );
}

function linkOf(hit: Hit | undefined): string | undefined {
  if (hit === undefined) return undefined;
  const { block, at } = hit;
  if (at !== undefined) return linkTo('config', { node: nameAt(block, at) });
  return linkTo('nodes', block.kind === 'group' ? { search: `@${block.name}` } : { vcluster: block.name });
}

interface Viewport {
  readonly width: number;
  readonly height: number;
  readonly top: number;
}

function draw(
  canvas: HTMLCanvasElement,
  { pitch, placed }: MapLayout,
  { width, height, top }: Viewport,
  only: Condition | undefined,
): void {
  const scale = devicePixelRatio;
  [canvas.width, canvas.height] = [Math.round(width * scale), Math.round(height * scale)];
  const pen = canvas.getContext('2d');
  if (pen === null) return;
  // The canvas needs the color of the present theme, not the one of the variable.
  const color = (name: string): string => {
    canvas.style.color = `var(--${name})`;
    return getComputedStyle(canvas).color;
  };
  const size = Math.round((pitch - (pitch > 11 ? 3 : 2)) * scale);
  const stamps = new Map(
    CONDITIONS.map((each) => [
      each,
      stampOf(each, size, color(`node-${each}`), only === undefined || only === each),
    ]),
  );
  pen.font = `600 ${String(12 * scale)}px system-ui, sans-serif`;
  pen.fillStyle = color('quiet');
  for (const { block, x, y, columns, height: blockHeight } of placed) {
    if (y + blockHeight < top || y > top + height) continue;
    const label = fitting(pen, visibleText(labelOf(block)), (columns * pitch + 8) * scale);
    pen.fillText(label, x * scale, (y - top + 14) * scale);
    const first = y + LABEL_HEIGHT - top;
    const end = Math.min(block.conditions.length, Math.ceil((height - first) / pitch) * columns);
    for (let at = Math.max(0, Math.floor(-first / pitch)) * columns; at < end; at += 1) {
      const stamp = stamps.get(conditionAt(block.conditions, at));
      const [left, upper] = [x + (at % columns) * pitch, first + Math.floor(at / columns) * pitch];
      if (stamp !== undefined) pen.drawImage(stamp, Math.round(left * scale), Math.round(upper * scale));
    }
  }
}

function stampOf(condition: Condition, size: number, color: string, isStrong: boolean): HTMLCanvasElement {
  const stamp = Object.assign(document.createElement('canvas'), { width: size, height: size });
  const pen = stamp.getContext('2d');
  if (pen === null) return stamp;
  pen.scale(size / 10, size / 10);
  pen.globalAlpha = isStrong ? 1 : 0.18;
  pen.fillStyle = color;
  pen.fill(new Path2D(LOOKS[condition].shape), 'evenodd');
  return stamp;
}

/** Cuts the beginning, because groups such as `rack12` differ at their end. */
function fitting(pen: CanvasRenderingContext2D, text: string, width: number): string {
  let shown = text;
  for (let cut = 1; cut < text.length && pen.measureText(shown).width > width; cut += 1)
    shown = `…${text.slice(cut)}`;
  return shown;
}
